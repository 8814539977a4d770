change: {release: {delivery: post}}
want:
  - {key: release.delivery, text: "Write 'pull' or 'push'"}
