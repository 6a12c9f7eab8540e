// What `skein install` does to a machine. Only service.test.ts runs this file, in a disposable machine.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { UNIT_FILE } from '../../cli/machines/service/systemd.ts';
import { skipBecause } from '../skip-because.ts';
import { run } from './cluster.ts';
import { startSkein } from './spoken-program.ts';
import { checkLogText } from '../uncaught-errors.ts';
import { eventually } from '../until.ts';

const DATA = '/var/lib/skein';
const BACKUP = `${DATA}.backup`;
const PASSPHRASE = `${DATA}.passphrase`;

/** Set by the test that starts the disposable machine. */
const isForgotten = process.env['SKEIN_FORGETS'] === '1';

describe('a machine with the service', function () {
  this.timeout(20 * 60_000);
  before(function () {
    skipBecause(this, 'machine for a service', isForgotten ? undefined : 'it would stay installed');
  });
  afterEach(async () => {
    checkLogText('skein.service', (await run('journalctl', ['-u', 'skein', '-o', 'cat'])).out);
  });

  /** `skein WORDS`, for as long as it takes. */
  async function skein(
    ...words: readonly string[]
  ): Promise<{ code: number | null; said: string }> {
    const { child, exited, text } = startSkein('.', words);
    child.stdin?.end();
    return { code: await exited, said: text() };
  }
  async function done(...words: readonly string[]): Promise<string> {
    const { code, said } = await skein(...words);
    assert.equal(code, 0, `skein ${words.join(' ')}\n${said}`);
    return said;
  }
  const podPid = async (): Promise<number> =>
    Number(
      await eventually(
        async () => (await skein('logs', 'a')).said,
        (said) => /^\d+\n$/.test(said),
      ),
    );
  const mainPid = async (): Promise<string> =>
    (await run('systemctl', ['show', '--property=MainPID', '--value', 'skein'])).out.trim();

  it('tells why a peer cannot join, and leaves nothing installed', async () => {
    const refused = await skein('install', '127.0.0.1:1', '--token=nonsense', '--driver=process');
    assert.equal(refused.code, 1, refused.said);
    assert.match(refused.said, /was removed again/);
    assert.ok(!existsSync(UNIT_FILE));
    assert.ok(!readdirSync(DATA).includes('join-token'));
  });

  it('runs a peer, and says how to look at it', async () => {
    const said = await done('install', '--driver=process', '--name=one', '--label=place=rack-1');
    assert.match(said, /ready|name=one/);
    assert.match(said, /systemctl status skein/);
    const node = await done('get', 'node', 'one', '-o', 'jsonpath={.metadata.labels.place}');
    assert.equal(node.trim(), 'rack-1');
    assert.match((await run('journalctl', ['-u', 'skein', '-o', 'cat'])).out, /\bone\b/);
  });

  it('protects the peer in a cgroup beside those of pods', async () => {
    const pid = await mainPid();
    assert.match(readFileSync(`/proc/${pid}/cgroup`, 'latin1'), /:\/skein\.service$/m);
    assert.equal(getPriority(Number(pid)), -5);
  });

  // As in every manifest, `$$` stands for one `$`.
  it('keeps pods while the peer restarts, whoever ends it', async () => {
    const sleep = ['sh', '-c', 'echo $$$$; exec sleep 3600'];
    await done('run', 'a', '--image=none', '--command', '--', ...sleep);
    const pid = await podPid();
    assert.equal(getPriority(pid), 0);
    const killed = ['kill', '--signal=KILL', '--kill-whom=main', 'skein'];
    for (const words of [['restart', 'skein'], killed]) {
      const before = await mainPid();
      const { code, err } = await run('systemctl', words);
      assert.equal(code, 0, err);
      await eventually(mainPid, (now) => now !== before && now !== '0');
      await eventually(
        async () => (await skein('get', 'pod', 'a')).code,
        (code) => code === 0,
      );
      assert.equal(await podPid(), pid);
      assert.doesNotThrow(() => process.kill(pid, 0), `the pod runs after ${words[0]}`);
    }
  });

  it('keeps its flags when it is installed again, and refuses another name', async () => {
    assert.match(await done('install'), /already.*skein up .*--name=one/);
    const refused = await skein('install', '--name=two');
    assert.equal(refused.code, 1);
    assert.match(refused.said, /cannot be renamed/);
  });

  it('is no service any more once that is taken away, and its data stays', async () => {
    writeFileSync(PASSPHRASE, 'a passphrase for tests');
    await done('backup', BACKUP, `--passphrase-file=${PASSPHRASE}`);
    const said = await done('uninstall');
    assert.match(said, new RegExp(DATA));
    assert.ok(!existsSync(UNIT_FILE));
    assert.ok(existsSync(`${DATA}/membership.json`));
    const again = await skein('uninstall');
    assert.equal(again.code, 1);
    assert.match(again.said, /not installed as a service/);
  });

  it('founds a lost cluster again from a backup, as a service', async () => {
    rmSync(DATA, { recursive: true });
    const restoring = [`--restore=${BACKUP}`, `--passphrase-file=${PASSPHRASE}`, '--yes'];
    const said = await done('install', '--driver=process', ...restoring);
    assert.match(said, /is installed as a service/);
    await podPid();
    assert.doesNotMatch(readFileSync(UNIT_FILE, 'utf8'), /--restore|--passphrase-file|--yes/);
    assert.ok(!readdirSync(DATA).includes('backup-passphrase'));
    const again = await skein('install', ...restoring);
    assert.equal(again.code, 1);
    assert.match(again.said, /already installed here, with its own data/);
  });
});
