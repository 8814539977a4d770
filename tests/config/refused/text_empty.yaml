# An empty path is the directory of the project, which exists.
change: {image: {source: ""}}
want:
  - {key: image.source, text: "is empty, has several lines, or starts or ends with a space.\n    Correct the text, or remove the key"}
