# shellcheck shell=bash
# Prints the backups in the store as JSON, or fails with the cause. After SECONDS_EACH, it ends
# with 124. Writes nothing into the store. restic gets less time, so that its error is reported.
ANSWERS_WITHIN=$((SECONDS_EACH * 3 / 4)) timeout -k 1 "$SECONDS_EACH" "$ROOT/backup/bin/list"
