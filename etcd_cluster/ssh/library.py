"""Imports asyncssh without its slow search for optional libraries, and without warnings.

asyncssh starts compilers and linkers to find liboqs and libnettle. That takes a tenth of a second
in every process, and adds only one key exchange and one checksum to the many that asyncssh has.
Later releases of cryptography warn of the DSA keys that asyncssh supports.
"""

import ctypes.util
import warnings

_search = ctypes.util.find_library
ctypes.util.find_library = lambda name: None  # noqa: ARG005
try:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        import asyncssh as asyncssh  # noqa: PLC0414  re-exported
finally:
    ctypes.util.find_library = _search
