change: {release: {version: 3.4.45}}
want:
  - {key: release.version, text: "gets no security fixes, because etcd 3.4 has reached its end of life.\n    Choose a release of 3.5 or 3.6 or 3.7"}
