#!/bin/sh
# A manager runs a container with a memory limit. The image has only the shell.
set -e
{ echo /bin/sh && ldd /bin/sh | grep -o '/[^ ]*'; } | tar --create --dereference --files-from - | docker import - shell
answer=$(docker run --rm --memory 64m shell /bin/sh -c 'echo running')
[ "$answer" = running ]
