// Prints the cloud-init user data with which a new machine downloads Skein from its zone and joins. Pure.

import { writeYaml } from '../../runtime/index.ts';
import { quote } from './ssh.ts';

/** In memory, and only for root. */
const FOLDER = '/run/skein-join';
/** Longer than it takes to remove a gone machine of the same name. */
const ROUNDS = 40;
const PAUSE_SECONDS = 15;

export interface UserDataInput {
  readonly peers: readonly { readonly api: string; readonly mesh: string }[];
  /** The certificates of the API's authorities, in PEM. */
  readonly authority: string;
  readonly token: string;
  /** The token's id and public key. */
  readonly downloadKey: string;
  /** For `skein install`. They may have expressions of cloud-init, such as `{{ v1.instance_id }}`. */
  readonly flags: readonly string[];
}

/** The executable is run from beside its final place, because /run is often mounted with noexec. */
const scriptOf = ({ peers, flags }: UserDataInput): string => `#!/bin/sh
cd ${FOLDER}
program=/usr/local/bin/skein.upload
join() {
  curl --silent --show-error --noproxy '*' --connect-timeout 5 --max-time 600 --cacert ca.crt \\
    --header @header --dump-header response --output $program "$1/executable?processor=$(uname -m)" &&
    digest=$(sed -n 's/^skein-digest: sha256:\\([0-9a-f]*\\).*/\\1/p' response) &&
    { [ -n "$digest" ] || { echo "$1: $(head -c 300 $program)" >&2; false; }; } &&
    echo "$digest  $program" | sha256sum --check --quiet &&
    chmod 755 $program &&
    $program install "$2" --token-file token ${flags.map(quote).join(' ')}
}
trap 'rm -rf ${FOLDER} $program' EXIT
for round in $(seq ${ROUNDS}); do
${peers.map(({ api, mesh }) => `  join ${quote(api)} ${quote(mesh)} && exit`).join('\n')}
  sleep ${PAUSE_SECONDS}
done
exit 1
`;

export function userDataOf(input: UserDataInput): string {
  const file = (name: string, content: string, permissions = '0600'): object => ({
    path: `${FOLDER}/${name}`,
    permissions,
    content,
  });
  const config = {
    write_files: [
      file('ca.crt', input.authority),
      file('token', `${input.token}\n`),
      file('header', `skein-token: ${input.downloadKey}\n`),
      file('join', scriptOf(input)),
    ],
    runcmd: [['sh', `${FOLDER}/join`]],
  };
  const isTemplate = input.flags.some((flag) => flag.includes('{{'));
  return `${isTemplate ? '## template: jinja\n' : ''}#cloud-config\n${writeYaml(config)}`;
}
