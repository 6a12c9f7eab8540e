// The command line that gives a command in a running container another user, directory or environment. Pure.
//
// Kubernetes' exec has none of these settings, so the container's shell applies them.

export interface ExecSettings {
  /** `USER` or `USER:GROUP`, as names or numbers. */
  readonly user: string | undefined;
  readonly workingDir: string | undefined;
  readonly environment: readonly (readonly [name: string, value: string])[];
  readonly isDetached: boolean;
}

/** The exit code of a shell for a command that cannot be run. */
const CANNOT_RUN = 126;
/** The exit code if the user exists, but the container cannot change to it. */
export const CANNOT_CHANGE_USER = 125;

/** Images have different programs that change the user, so the first that works is taken. */
const AS_USER = `fail() { echo "skein: $1" >&2; exit \${2:-${CANNOT_RUN}}; }
user=\${1%%:*}; group=\${1#"$user"}; group=\${group#:}; shift
uid=; gid=0; HOME=/; account=
[ ! -r /etc/passwd ] || while IFS=: read -r name _ id primary _ home _; do
  [ "$name" = "$user" ] || [ "$id" = "$user" ] || continue
  account=$name; uid=$id; gid=$primary; HOME=$home; break
done </etc/passwd
case $user in *[!0-9]*) [ -n "$uid" ] || fail "the container has no user $user";; *) uid=$user;; esac
others=; named=
[ ! -r /etc/group ] || while IFS=: read -r name _ id members; do
  [ "$name" != "$group" ] || named=$id
  [ -n "$group" ] || [ -z "$account" ] || case ,$members, in *,"$account",*) others=$others,$id;; esac
done </etc/group
case $group in '') ;; *[!0-9]*) gid=$named; [ -n "$gid" ] || fail "the container has no group $group";; *) gid=$group;; esac
export HOME
while read -r key id _; do case $key in Uid:) own=$id;; Gid:) own=$own:$id;; esac; done </proc/self/status
[ "$own" != "$uid:$gid" ] || exec "$@"
for switch in "setpriv --reuid=$uid --regid=$gid --groups=$gid$others" \\
  "chroot --userspec=$uid:$gid --groups=$gid$others --skip-chdir /" "gosu $uid:$gid" "su-exec $uid:$gid" \\
  "nsenter -F -S $uid -G $gid --" "chpst -u $uid:$gid"; do
  if $switch sh -c : 2>/dev/null </dev/null; then exec $switch "$@"; fi
done
fail "the container cannot change to user $user: use skein compose run -u $user" ${CANNOT_CHANGE_USER}`;

const IN_DIRECTORY = `cd -- "$1" || exit ${CANNOT_RUN}; shift; exec "$@"`;
const DETACHED = `command -v "$1" >/dev/null || { echo "skein: $1: not found" >&2; exit 127; }
trap '' HUP; "$@" </dev/null >/dev/null 2>&1 &`;

const script = (text: string, ...args: readonly string[]): readonly string[] => [
  '/bin/sh',
  '-c',
  text,
  'sh',
  ...args,
];

export function wrappedCommand(
  argv: readonly string[],
  { user, workingDir, environment, isDetached }: ExecSettings,
): readonly string[] {
  return [
    ...(workingDir === undefined ? [] : script(IN_DIRECTORY, workingDir)),
    ...(user === undefined ? [] : script(AS_USER, user)),
    ...(environment.length === 0 ? [] : ['env', ...environment.map((pair) => pair.join('='))]),
    ...(isDetached ? script(DETACHED) : []),
    ...argv,
  ];
}
