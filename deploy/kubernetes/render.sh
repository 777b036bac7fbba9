#!/usr/bin/env bash
# Writes synod.yaml from the Helm chart. Its last line is a checksum of both, so that a test without Helm finds a difference.
set -euo pipefail
cd "$(dirname "$0")"

{
  echo '# Three nodes of Synod: kubectl apply -f synod.yaml. See ../README.md. render.sh writes this file from the Helm chart.'
  helm template synod ../helm --kube-version 1.31.0 | grep -v '^# Source: '
} >synod.yaml
sum=$(find ../helm -type f | LC_ALL=C sort | xargs cat synod.yaml | sha256sum)
echo "# ${sum%% *}" >>synod.yaml
