// Error messages of common programs and runtimes, whose meaning in a cluster their own words do not tell. Pure.

import type { Cause, Suspect } from './connection-causes.ts';
import { editRemedy } from './symptoms/remedies.ts';

/** `$1` and `$2` stand for the pattern's groups. A remedy with `edit` is a change of the workload. */
type KnownError = readonly [pattern: RegExp, why: string, remedy: string, action?: 'edit'];

const KNOWN_ERRORS: readonly KnownError[] = [
  [
    /User "system:serviceaccount:[\w-]+:([\w.-]+)" cannot (\w+ resource "[\w./-]+")/,
    'its ServiceAccount $1 may not $2',
    'Allow that with a Role and a RoleBinding for $1, or give the pod another serviceAccountName',
  ],
  [
    /(?:bind|listen).{0,60}(?:permission denied|EACCES)|permission denied.{0,40}(?:bind|listen)|listen EACCES/i,
    'it may not listen on its port: those below 1024 need root or the capability NET_BIND_SERVICE',
    'Let it listen on a port from 1024 on, and change the targetPort of its Service',
    'edit',
  ],
  [
    /address (?:already )?in use|EADDRINUSE/i,
    'its port is taken: the containers of a pod share their ports, and with hostNetwork also those of the machine',
    'Give it another port',
    'edit',
  ],
  [
    /(?:chown|setgid|setuid|setgroups|failed switching to).{0,120}(?:operation )?not permitted/i,
    'it changes its user or the owner of files, which its securityContext or its volume forbids',
    "Run it as the image's own user with an fsGroup, or allow the capabilities CHOWN, SETUID and SETGID",
    'edit',
  ],
  [
    /exists but is not empty|lost\+found|data directory has files in it/,
    'its database initialises only an empty directory, and the volume has files, such as lost+found',
    'Put the data into a subdirectory of the volume, with PGDATA or subPath',
    'edit',
  ],
  [
    /database files are incompatible|was initialized by PostgreSQL version|cannot downgrade|invalid featureCompatibilityVersion/i,
    'its volume has the data of another major version of the database',
    'Return to the earlier image, and upgrade the data as the database documents it',
    'edit',
  ],
  [
    /shared memory segment.{0,80}no space left|\/dev\/shm.{0,80}no space left/i,
    '/dev/shm is full: it has 64 MiB by default',
    'Mount an emptyDir with medium: Memory at /dev/shm',
    'edit',
  ],
  [
    /java\.lang\.OutOfMemoryError|JavaScript heap out of memory|allowed memory size of \d+ bytes exhausted/i,
    'its runtime has reached its own heap limit',
    'Raise that limit, such as -Xmx or --max-old-space-size, and the memory limit with it',
    'edit',
  ],
  [
    /unknown authority|self[- ]signed certificate|unable to get local issuer|PKIX path building failed/i,
    'it does not trust the certificate of a server that it calls',
    "Mount the issuer's certificate, or install ca-certificates in the image",
    'edit',
  ],
  [
    /wrong version number|HTTP response to HTTPS client|does not look like a TLS handshake|server does not support SSL|SSL is not enabled on the server/i,
    'it speaks TLS to a server that does not',
    'Correct the scheme, port or sslmode in its configuration',
    'edit',
  ],
  [
    /HTTP request to an HTTPS server|plain HTTP request was sent to HTTPS/i,
    'a client speaks plain HTTP to a port that expects TLS',
    'Give its probes the scheme HTTPS, and its Ingress the annotation backend-protocol: HTTPS',
  ],
  [
    /exec format error/,
    'its program is built for another architecture, or is a script without a #! line',
    "Use an image for the machine's architecture, or add the #! line",
    'edit',
  ],
];

/** Only counts if something cannot reach the container: a second listener for administration is often local. */
const LOCAL_LISTENER =
  /(?:listening|running|serving|started server|local:).{0,30}?\b((?:127\.0\.0\.1|localhost):\d+)/i;

export function knownErrorCause({ owner, lines }: Suspect): Cause | undefined {
  for (const line of lines.toReversed()) {
    for (const [pattern, why, remedy, action] of KNOWN_ERRORS) {
      const groups = pattern.exec(line);
      if (groups === null) continue;
      const filled = (text: string): string =>
        text.replaceAll(/\$(\d)/g, (_, at: string) => groups[Number(at)] ?? '');
      return {
        why: filled(why),
        remedies: [
          action === 'edit' ? editRemedy(filled(remedy), owner) : { text: filled(remedy) },
        ],
      };
    }
  }
  return undefined;
}

/** For a container that refuses connections. */
export function localListenerCause({ owner, lines }: Suspect): Cause | undefined {
  const address = LOCAL_LISTENER.exec(lines.join('\n'))?.[1];
  return address === undefined
    ? undefined
    : {
        why: `it listens on ${address}, which only the pod itself can reach`,
        remedies: [editRemedy('Let it listen on 0.0.0.0', owner)],
      };
}
