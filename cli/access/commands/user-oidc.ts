// `skein user oidc`: shows or sets the zone's OIDC providers, as Kubernetes' AuthenticationConfiguration.

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isObject, readYaml, writeYaml } from '../../../runtime/index.ts';
import type { Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { readInputBytes, type Terminal } from '../../shell/terminal.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

const KIND = 'AuthenticationConfiguration';
const VERSION = 'apiserver.config.k8s.io/v1';
const FILE_LIMIT_BYTES = 1024 * 1024;

async function readSpec(file: string, terminal: Terminal): Promise<object> {
  const read = readYaml(
    file === '-'
      ? await readInputBytes(terminal, FILE_LIMIT_BYTES)
      : readFileSync(resolve(terminal.directory, file)),
  );
  if (!read.ok) throw refused(`${file} is not YAML: ${read.error.message}`);
  const [document, ...more] = read.value;
  const { apiVersion, kind, ...spec } = isObject(document) ? document : {};
  if (kind !== KIND || !String(apiVersion).startsWith(VERSION) || more.length > 0)
    throw refused(`${file} must contain one ${KIND} of ${VERSION}.`);
  return spec;
}

export const userOidcCommand: Command = {
  name: 'user oidc',
  summary: 'Show or set the OIDC providers whose users may sign in',
  usage: '',
  flags: {
    filename: { short: 'f', value: 'FILE', help: `set this ${KIND}; - is standard input` },
    remove: { help: 'remove all providers' },
  },
  asksPeer: true,
  examples: ['skein user oidc -f authentication.yaml', 'skein user oidc'],
  run: async ({ args, terminal, session }) => {
    const file = args.text('filename');
    const isRemoval = args.isSet('remove') === true;
    if (args.positionals.length > 0 || (isRemoval && file !== undefined))
      throw wrongUsage('Give --filename, --remove, or nothing.');
    const next = isRemoval ? { jwt: [] } : file && (await readSpec(file, terminal));
    const { client } = await session();
    const settings = client.api.authenticationConfigurations;
    const { spec, status } = await (next
      ? settings.create({ spec: next })
      : settings.get(ZONE_SETTINGS));
    if (spec.jwt.length === 0) return terminal.out('No OIDC provider is configured.\n');
    if (!next) terminal.out(writeYaml({ apiVersion: VERSION, kind: KIND, ...spec }));
    (next ? terminal.out : terminal.err)(
      `Users sign in with this link, in a browser or with \`skein login\`:\n  ${status.link}\n` +
        `The provider must allow the redirect URIs ${status.link.split('#')[0]} and http://127.0.0.1:8000/.\n`,
    );
  },
};
