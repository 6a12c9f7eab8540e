// Wildcards in the hosts of a pull secret.

import assert from 'node:assert/strict';
import { credentialsIn } from '../../../../actors/objects/images/registry-secrets.ts';
import { asStored } from '../../../stored-objects.ts';

function covers(host: string, registry: string): boolean {
  const config = JSON.stringify({ auths: { [host]: { username: 'u', password: 'p' } } });
  const data = { '.dockerconfigjson': Buffer.from(config).toString('base64') };
  return credentialsIn([asStored({ data })], `${registry}/app`).length > 0;
}

describe('a wildcard in a pull secret', () => {
  it('stands for any characters within one part of the host', () => {
    for (const host of ['*.test', 'a*.test', '*c.test', 'a*b*c.*', 'abc*.test']) {
      assert.ok(covers(host, 'abc.test'), host);
    }
    for (const host of ['*', 'b*.test', 'ab*bc.test', '*c*b*.test', 'ab.test']) {
      assert.ok(!covers(host, 'abc.test'), host);
    }
  });

  it('does not backtrack, which took exponential time', () => {
    assert.ok(!covers(`${'*a'.repeat(30)}*b.test`, `${'a'.repeat(60)}.test`));
  });
});
