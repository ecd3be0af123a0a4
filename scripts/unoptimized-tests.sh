#!/usr/bin/env bash
# A RUSTC_WRAPPER that compiles test binaries without optimization; the libraries that they call keep their level.
#
# Cargo gives a package's level to all its targets, and optimizing the code of a test takes longer than running it.
# Builds without debug assertions, such as benchmarks, pass through unchanged.
case " $* " in
# These tests stay optimized, because they instantiate generic code that runs for a long time.
*" --crate-name replica "* | *" --crate-name precinto_storage "*) ;;
*" --test "*) case " $* " in *" debug-assertions=on "*) exec "$@" -C opt-level=0 ;; esac ;;
esac
exec "$@"
