# A misspelt key is not also reported as missing, and the other values are checked.
change: {release: {version: 3.4.45, directory: null, directroy: releases/3.4.45}}
want:
  - {key: release.directroy, text: "Did you mean directory?"}
  - {key: release.version, text: "end of life"}
