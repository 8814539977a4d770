"""`python -m bench` is `python -m bench.dev`."""

import sys

from bench.dev import main

sys.exit(main())
