# shellcheck shell=bash
# Runs the function `run_once`, and again for each line on standard input. Ends if it fails, at the
# end of the input, or after IDLE_SECONDS without a line. Prints BEGUN before each run, and ENDED
# after it.
while true; do
  printf %s "$BEGUN"
  run_once # not in a condition, where the script would go on after an error
  code=$?
  ((code == 0)) || exit "$code"
  printf %s "$ENDED"
  read -r -t "$IDLE_SECONDS" _ || exit 0
done
