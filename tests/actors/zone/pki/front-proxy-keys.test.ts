// The front-proxy certificates that peers present to extension API servers: from a separate CA, and renewed in time.

import assert from 'node:assert/strict';
import { frontProxyKeys } from '../../../../actors/zone/pki/front-proxy/front-proxy-keys.ts';
import { isFor, isSignedBy } from '../../../../actors/zone/pki/x509-authority.ts';
import { asStored } from '../../../stored-objects.ts';

const DAY_MS = 86_400_000;

describe('the keys of the front proxy', () => {
  const nowMs = Date.UTC(2026, 11, 1);
  const plain = (data: Record<string, string>, field: string): string =>
    Buffer.from(data[field]!, 'base64').toString();

  it('are valid for a year, and those of their CA are retained', async () => {
    const first = (await frontProxyKeys(undefined, nowMs))!;
    const authority = plain(first, 'ca.crt');
    assert.ok(isSignedBy(plain(first, 'tls.crt'), authority));
    assert.ok(isFor(plain(first, 'tls.crt'), 'front-proxy-client'));
    assert.equal(await frontProxyKeys(asStored({ data: first }), nowMs + 200 * DAY_MS), undefined);
    const second = (await frontProxyKeys(asStored({ data: first }), nowMs + 300 * DAY_MS))!;
    assert.equal(plain(second, 'ca.crt'), authority);
    assert.notEqual(second['tls.crt'], first['tls.crt']);
    assert.ok(isSignedBy(plain(second, 'tls.crt'), authority));
    const last = (await frontProxyKeys(asStored({ data: second }), nowMs + 3_000 * DAY_MS))!;
    assert.notEqual(plain(last, 'ca.crt'), authority);
  });
});
