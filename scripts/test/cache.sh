# shellcheck shell=bash
#
# A cache outside the checkout, in SYNCNET_CACHE [default: ~/.cache/syncnet]. It can be deleted at any time.
#
# An entry is an archive of files in target/ that never changes. Each checkout unpacks its own copy, so checkouts share
# no build directory. Only the most recently used entries of each kind are kept. Run the functions in the checkout's root.

cache=${SYNCNET_CACHE:-${XDG_CACHE_HOME:-${HOME:-$PWD/target}/.cache}/syncnet}

# Prints a key for the standard input on this operating system and architecture.
cache_key() {
    { cat - /etc/os-release 2>/dev/null || true; uname -m; } | sha256sum | cut -c 1-16
}

# cache_restore KIND KEY: unpacks an entry into target/. Fails if it is missing or corrupt.
cache_restore() {
    local entry=$cache/$1-$2.tar.gz
    [[ -f $entry ]] || return 1
    if ! gzip --test "$entry"; then
        rm -f "$entry"
        return 1
    fi
    touch -c "$entry" 2>/dev/null || true
    mkdir -p target && tar -xzf "$entry" --no-same-owner -C target
}

# cache_save KIND KEY ENTRIES-MAX TAR-ARGUMENT...: stores paths in target/, unless the entry exists. Never fails.
cache_save() {
    local kind=$1 entry=$cache/$1-$2.tar.gz entries_max=$3 partial=
    shift 3
    [[ ! -f $entry ]] || return 0
    # The POSIX format keeps the exact modification times, which Cargo compares.
    if mkdir -p "$cache" && partial=$(mktemp "$entry.XXXXXX") &&
        tar -cf "$partial" -I 'gzip -1' --format=posix -C target "$@" && mv "$partial" "$entry"; then
        # The pattern also matches what an interrupted run left.
        find "$cache/" -maxdepth 1 -name "$kind-????????????????.tar.gz*" -printf '%T@ %p\0' | sort -zrn |
            tail -zn "+$((entries_max + 1))" | cut -zd ' ' -f 2- | xargs -0 rm -f || true
    else
        rm -f "$partial"
        echo "cannot write $entry; continuing without it" >&2
    fi
}

# The arguments with which tar, in target/, selects the tests' build without SyncNet's own output.
compiled_dependencies=(--exclude=debug/build/syncnet debug/build)

# copy_dependencies DIRECTORY: starts a new build directory with the dependencies that the tests have compiled.
copy_dependencies() {
    [[ ! -d $1/debug && -d target/debug/build ]] || return 0
    mkdir -p "$1"
    tar -c --format=posix -C target "${compiled_dependencies[@]}" | tar -x -C "$1"
}
