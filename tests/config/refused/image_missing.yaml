change: {image: null}
want:
  - {key: image, text: "is missing, and m1, m2 need an image.\n    Set image.source"}
