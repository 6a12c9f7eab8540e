// `skein recover` and `skein rejoin` on a directory that a peer left behind, as a person runs them.

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeDisk } from '../../consensus/index.ts';
import { writeStoppedLog } from '../consensus/recover/stopped-log.ts';
import { runAs, type Person, type Ran } from './api-server.ts';

const survey = (epoch: string): RegExp =>
  new RegExp(
    [
      '^Replica: {7}77',
      `Epoch: {9}${epoch}`,
      'Term: {10}2',
      'Last entry: {4}term 2, index 12',
      'Committed: {5}up to index 10, as far as this replica knows',
      'Revision: {6}\\d+',
      'Objects: {7}0 \\(8 keys\\)',
      'Voters: {8}a \\(this one\\), replica 78, replica 79',
      'Learners: {6}none',
      'Authority: {5}not here: a zone recovered from this peer cannot admit members or renew certificates; recover on a peer that has the certificate authority, if one is left',
      'Secrets: {7}can be decrypted here',
      'Last write: {4}\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z, from file timestamps',
      '',
      'Kept: all entries of this replica, including 2 entries not known to be committed, which may',
      'have been acknowledged\\.',
      '',
      'Lost: any writes that the others acknowledged after their last contact with this replica\\. replica 78, replica 79',
      'formed a quorum without it\\.',
    ].join('\n'),
  );

describe('a stopped peer', () => {
  let data = '';
  let log = '';
  const skein = (line: readonly string[], person: Person = {}): Promise<Ran> =>
    runAs(person, [...line, `--data=${data}`]);
  const contents = (): readonly (readonly [string, string])[] =>
    readdirSync(log)
      .sort()
      .map((name) => [name, readFileSync(join(log, name), 'hex')]);

  beforeEach(async () => {
    data = mkdtempSync(join(tmpdir(), 'skein-recover-'));
    log = join(data, 'log');
    await writeStoppedLog(nodeDisk(), log);
  });
  afterEach(() => rmSync(data, { recursive: true, force: true }));

  it('is surveyed without a change', async () => {
    const before = contents();
    const ran = await skein(['recover', '--dry-run']);
    assert.equal(ran.code, 0, ran.err);
    assert.match(ran.out, survey('1'));
    assert.match(ran.out, /recover on only one: the peer whose last entry has the highest\nterm/);
    assert.deepEqual(contents(), before);
  });

  it('is recovered only after confirmation', async () => {
    const before = contents();
    const nobody = await skein(['recover']);
    assert.equal(nobody.code, 2);
    assert.match(nobody.err, /Cannot ask for confirmation without a terminal: add --yes/);
    const no = await skein(['recover'], { isInteractive: true, input: 'no\n' });
    assert.equal(no.code, 1);
    assert.match(no.out, /fenced permanently.*Type yes: /s);
    assert.match(no.err, /Nothing was changed/);
    assert.deepEqual(contents(), before);
    const yes = await skein(['recover'], { isInteractive: true, input: 'yes\n' });
    assert.equal(yes.code, 0, yes.err);
    assert.match(yes.out, survey('1'));
    const [, epoch] =
      /recovered in epoch (2-[0-9a-f]{8}), with this peer as its only voter/.exec(yes.out) ?? [];
    const { out } = await skein(['recover', '--dry-run']);
    assert.match(out, new RegExp(`^Epoch: +${epoch}$`, 'm'));
    assert.match(out, /^Voters: +a \(this one\)$/m);
    assert.match(out, /^Lost: nothing/m);
  });

  it('is distinguished from a missing directory, and from one without a Raft log', async () => {
    const none = await runAs({}, ['recover', '--data=/nowhere/at/all']);
    assert.equal(none.code, 1);
    assert.match(none.err, /There is no data directory \/nowhere\/at\/all: specify .* with --data/);
    rmSync(log, { recursive: true });
    const empty = await skein(['recover', '--dry-run']);
    assert.equal(empty.code, 1);
    assert.match(empty.err, /there is no Raft log in .*log: specify .* with --data/);
  });

  it('discards its Raft log on rejoin', async () => {
    const ran = await skein(['rejoin']);
    assert.equal(ran.code, 0, ran.err);
    assert.match(ran.out, /is marked as discarded\. `skein up` sets it aside/);
    assert.ok(readdirSync(log).includes('fenced'));
  });

  it('takes no argument but flags', async () => {
    for (const command of ['recover', 'rejoin']) {
      const ran = await runAs({}, [command, data]);
      assert.equal(ran.code, 2);
      assert.match(ran.err, /Specify the data directory with --data DIR/);
    }
  });
});
