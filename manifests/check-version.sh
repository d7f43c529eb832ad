#!/bin/sh
# Fails if the cluster is too old for Covenant. Run it before `kubectl apply -k`, which goes on after a refused object, and so
# could grant a role without the admission policy that limits it.
#
#   manifests/check-version.sh [FLAG OF KUBECTL...]
#
# Exits with 1 if the cluster is too old, and with 2 if its version cannot be read.
set -eu
oldest=34

number() { # FIELD
    printf '%s\n' "$answer" | sed -n "s/.*\"$1\": *\"\([0-9][0-9]*\).*/\1/p"
}

answer=$(kubectl "$@" get --raw /version) || answer=
# An API server that emulates an older version has only the features of that version.
minor=$(number emulationMinor)
[ -n "$minor" ] || minor=$(number minor)

if [ -z "$minor" ]; then
    echo "Cannot read the cluster's version. Check that \`kubectl version\` shows it." >&2
    exit 2
fi
if [ "$minor" -lt $oldest ]; then
    echo "Covenant needs Kubernetes 1.$oldest or newer, and this cluster has 1.$minor. Upgrade the cluster first." >&2
    exit 1
fi
