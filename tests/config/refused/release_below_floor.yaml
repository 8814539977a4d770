change: {release: {version: 3.6.13}}
want:
  - {key: release.version, text: "GHSA-6vch-q96h-7gc3).\n    Choose 3.6.14 or a later release of 3.6"}
