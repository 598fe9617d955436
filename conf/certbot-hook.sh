#!/bin/sh
#
# A deploy hook for certbot that installs a new certificate and its key for the SyncNet server on this machine. The
# server loads them within seconds, and keeps its connections.
#
#   certbot certonly ... --deploy-hook /usr/libexec/syncnet/certbot-hook

set -eu
: "${RENEWED_LINEAGE:?pass this script to certbot with --deploy-hook, or set this to a directory in /etc/letsencrypt/live}"
cd /etc/syncnet

# Copy both files before replacing either, so that a failed copy leaves a matching pair.
trap 'rm -f server.key.new server.crt.new' EXIT
install -o syncnet -g syncnet -m 600 "$RENEWED_LINEAGE/privkey.pem" server.key.new
install -m 644 "$RENEWED_LINEAGE/fullchain.pem" server.crt.new
sync server.key.new server.crt.new
mv server.key.new server.key
mv server.crt.new server.crt
sync .
