change: {promotion: {healthy_for: 24, except: [settings.qouta, release.version, members], overide: x}}
want:
  - {key: promotion.from, text: "is missing.\n    Add this key: the stack that runs changes first"}
  - {key: promotion.healthy_for, text: "is not a duration, because it has no unit.\n    Write 24ms or 24s"}
  - {key: "promotion.except[0]", text: "is not a key whose changes wait for another stack.\n    Write release, or a setting such as settings.quota"}
  - {key: "promotion.except[2]", text: "is not a key whose changes wait"}
  - {key: promotion.overide, text: "Did you mean override?"}
