// The API accepts the translation of public Compose projects, unless they are refused for a stated reason.

import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { casesFolder } from '../../consensus/raft/datadriven.ts';
import { skipBecause } from '../../skip-because.ts';
import { runAs, startApiServer, type ApiServer, type Ran } from '../api-server.ts';

const FOLDER = join(casesFolder(), 'compose');

const REFUSED: Readonly<Record<string, RegExp>> = {
  'pihole-cloudflared-DoH': /compose.yaml:16: .*ipv4_address is not supported/,
  portainer: /compose.yaml:9: .*docker.sock, but no Docker engine/,
  'wasmedge-mysql-nginx': /compose.yml:20: services.backend.runtime is not supported/,
};

/** The service whose database port is refused until the file says that it is public. */
const DATABASES: Readonly<Record<string, string>> = {
  'elasticsearch-logstash-kibana': 'elasticsearch',
  'flask-redis': 'redis',
  'nginx-nodejs-redis': 'redis',
};

const ENCODINGS: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`),
  (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
];

const manifestsIn = (directory: string): Promise<Ran> =>
  runAs({ directory }, ['deploy', '--dry-run', '-o', 'yaml']);

describe('public Compose projects', () => {
  let api: ApiServer;
  before(async () => (api = await startApiServer()));
  after(() => api.close());

  /** The cases lack the files that they mount, so this copy gets a small one for each. */
  async function completeCopy(name: string): Promise<string> {
    const directory = join(api.directory, name);
    cpSync(join(FOLDER, name), directory, { recursive: true });
    for (const [, path] of (await manifestsIn(directory)).err.matchAll(
      / (\.\/\S+?)(?:, which)? does not exist/g,
    )) {
      const file = join(directory, path!, /\.\w+$/.test(path!) ? '' : 'file.txt');
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, 'text\n');
    }
    return directory;
  }

  async function check(name: string): Promise<void> {
    const directory = await completeCopy(name);
    if (name in DATABASES) {
      assert.match((await manifestsIn(directory)).err, /a database.*x-skein: \{ public: true \}/);
      writeFileSync(
        join(directory, 'compose.override.yaml'),
        `services: { ${DATABASES[name]}: { x-skein: { public: true } } }`,
      );
    }
    const result = await manifestsIn(directory);
    for (const file of readdirSync(join(FOLDER, name))) {
      for (const encode of ENCODINGS) {
        rmSync(join(directory, file));
        writeFileSync(
          join(directory, file),
          encode(readFileSync(join(FOLDER, name, file), 'utf8')),
        );
        assert.deepEqual(await manifestsIn(directory), result, `${name}/${file}`);
      }
    }
    assert.equal(result.code, name in REFUSED ? 1 : 0, result.err);
    if (name in REFUSED) return assert.match(result.err, REFUSED[name]!);
    const applied = await api.skein(['apply', '-f', '-'], result.out);
    assert.deepEqual([name, applied.code, applied.err], [name, 0, '']);
    const again = await api.skein(['deploy', '--dry-run', '--project-directory', directory]);
    assert.equal(again.out, 'no changes\n', `${name}: ${again.err}`);
  }

  it('are accepted or refused alike in every encoding, and then need no change', async function () {
    skipBecause(this, 'cases', existsSync(FOLDER) ? undefined : `${FOLDER} is missing`);
    const names = readdirSync(FOLDER);
    assert.ok(names.length > 0);
    for (const name of names) await check(name);
  });

  it('are not manifests, which `skein apply` says', async () => {
    const { err } = await api.skein(['apply', '-f', '-'], 'services: { web: { image: nginx } }');
    assert.match(err, /is a Compose file.*`skein deploy`/);
  });
});
