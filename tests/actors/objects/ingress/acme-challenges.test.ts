// Which ACME challenges the proxies answer for which hosts.

import assert from 'node:assert/strict';
import { challengeResponses } from '../../../../actors/objects/ingress/acme-challenges.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';

const PATH = '/.well-known/acme-challenge';

function viewOf(
  secrets: Readonly<Record<string, Readonly<Record<string, string>>>>,
): Pick<ObjectView, 'get'> {
  const get = (_kind: string, namespace: string) => {
    const entries = Object.entries(secrets[namespace] ?? {});
    return { data: Object.fromEntries(entries.map(([token, text]) => [token, btoa(text)])) };
  };
  return { get } as unknown as Pick<ObjectView, 'get'>;
}

describe("the challenges in a namespace's Secret", () => {
  const certifiableHosts = new Map([
    ['Ingress/shop/web', new Set(['shop.org', '*.shop.org', ''])],
    ['Ingress/bank/web', new Set(['bank.org'])],
  ]);

  it('are answered only for the hosts of that namespace', () => {
    const view = viewOf({
      'kube-system': { a: 'a.key' },
      shop: { b: 'b.key' },
      idle: { c: 'c.key' },
    });
    assert.deepEqual(challengeResponses(view, { certifiableHosts }), {
      [`${PATH}/a`]: 'a.key',
      [`shop.org${PATH}/b`]: 'b.key',
    });
  });

  it('are ignored unless they are key authorizations', () => {
    const view = viewOf({ shop: { a: 'a.key\nbank.org/x y', b: 'other.key' } });
    assert.deepEqual(challengeResponses(view, { certifiableHosts }), {});
  });
});
