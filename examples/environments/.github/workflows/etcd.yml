# A pull request shows what would change. A merge changes staging, then production.
name: etcd
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "0 6 * * 1" # once a week, because certificates are renewed only by `pulumi up`
permissions:
  contents: read
# One `up` at a time. Previews have their own groups: GitHub cancels a waiting run if another run of its group comes.
concurrency: etcd-${{ github.event_name == 'pull_request' && github.ref || 'up' }}
jobs:
  deploy:
    # A machine with Pulumi and Python that reaches all hosts over SSH. Only for private repositories: a pull request
    # can run any command on this machine.
    runs-on: self-hosted
    env:
      PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
      PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
    steps:
      - uses: actions/checkout@v5
      - run: pulumi install
      - if: github.event_name == 'pull_request'
        run: ./deploy review >>"$GITHUB_STEP_SUMMARY"
      - if: github.event_name != 'pull_request'
        run: ./deploy up
