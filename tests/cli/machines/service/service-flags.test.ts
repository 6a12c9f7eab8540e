// How the flags given to `skein install` change those that the service has.

import assert from 'node:assert/strict';
import { parseArguments } from '../../../../cli/shell/arguments.ts';
import { installCommand } from '../../../../cli/machines/commands/install.ts';
import type { Arguments } from '../../../../cli/shell/flags.ts';
import { lastingFlags, mergeFlags } from '../../../../cli/machines/service/service-flags.ts';

const parse = (line: string): Arguments =>
  parseArguments(installCommand, line.split(' ').filter(Boolean));

const merged = (previous: string, given: string): string =>
  lastingFlags(mergeFlags(parse(previous), parse(given), true), '/here', '/default')
    .filter((flag) => !/^--(static-pods|device-drivers)=/.test(flag))
    .join(' ');

describe('the flags of the service', () => {
  it('name all directories, with absolute paths', () => {
    assert.deepEqual(
      lastingFlags(parse('--price-file price --token secret'), '/here', '/default'),
      [
        '--data=/default',
        '--static-pods=/etc/skein/static-pods',
        '--device-drivers=/var/lib/kubelet/plugins_registry',
        '--price-file=/here/price',
      ],
    );
  });

  it('stay unless the same flag is given, which replaces all its values', () => {
    const previous = '--data=/d --label=a=1 --label=b=2 --price=1';
    assert.equal(merged(previous, ''), previous);
    assert.equal(merged(previous, '--label c=3'), '--data=/d --label=c=3 --price=1');
  });

  it('lose a flag that is unset, and the socket of an engine that is no longer used', () => {
    assert.equal(merged('--data=/d --price=1', '--unset price'), '--data=/d');
    assert.equal(
      merged('--data=/d --cri-socket=/s', '--driver process'),
      '--data=/d --driver=process',
    );
  });

  it('refuse to unset a flag that is missing or given', () => {
    assert.throws(() => merged('--price=1', '--unset prize'), /no flag --prize/);
    assert.throws(() => merged('--price=1', '--unset price --price 2'), /not both/);
  });

  it('keep the address and token of a peer only while it is still joining there', () => {
    const joining = parse('--join=first --token-file=/t');
    const tokenFile = (given: string, isMember: boolean): string | undefined =>
      mergeFlags(joining, parse(given), isMember).text('token-file');
    assert.equal(tokenFile('', false), '/t');
    assert.equal(tokenFile('', true), undefined);
    assert.equal(tokenFile('second --token other', false), undefined);
  });
});
