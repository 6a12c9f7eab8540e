// DNS-01: which wildcards are ordered, and whose responses the name servers serve.

import assert from 'node:assert/strict';
import {
  canValidateByDns,
  challengeRecords,
  dnsResponse,
} from '../../../../actors/objects/global-dns/dns-challenges.ts';
import {
  challengeResponses,
  CHALLENGES_SECRET,
} from '../../../../actors/objects/ingress/acme-challenges.ts';
import { httpRoutes } from '../../../../actors/objects/ingress/route-table.ts';
import { acmeRequests } from '../../../../actors/zone/ingress/acme/certificate-requests.ts';
import { classes, ingressOf, tlsFor } from '../ingress/proxy-objects.ts';
import { viewOf } from '../view-of.ts';
import { federatedStore } from './federated-store.ts';
import type { TestObject } from '../../../stored-objects.ts';

const annotations = { 'acme.skein.dev/server': 'letsencrypt', 'acme.skein.dev/terms': 'agreed' };
const ingressClass: TestObject = {
  kind: 'IngressClass',
  object: { metadata: { name: 'skein', annotations }, spec: { controller: 'skein.dev/ingress' } },
};
const secured = (namespace: string, ...hosts: string[]): TestObject =>
  ingressOf(
    `${namespace}/web`,
    hosts.map((host) => `${host}/`),
    {},
    { ingressClassName: 'skein', ...tlsFor('tls', ...hosts) },
  );

function responses(namespace: string, ...wildcards: string[]): TestObject {
  const entries = wildcards.map((wildcard, i) => dnsResponse(wildcard, `t${i}`, 'token.key'));
  const data = Object.fromEntries(entries.map(([key, text]) => [key, btoa(text)]));
  return { kind: 'Secret', object: { metadata: { namespace, name: CHALLENGES_SECRET }, data } };
}

describe('DNS-01 challenges', () => {
  it('validate the wildcards that a delegated domain serves, which replace the hosts that they cover', () => {
    const view = viewOf([
      ingressClass,
      secured('north', '*.n.apps.example.org'),
      secured(
        'shop',
        '*.s.apps.example.org',
        'a.s.apps.example.org',
        's.apps.example.org',
        '*.example.com',
      ),
    ]);
    const { view: records } = federatedStore();
    const requests = acmeRequests(view, 0, httpRoutes(view), (...args) =>
      canValidateByDns(records, ...args),
    );
    assert.deepEqual(
      requests.map(({ hosts, wildcards }) => [hosts, wildcards]),
      [
        [[], ['*.n.apps.example.org']],
        [['*.s.apps.example.org', 's.apps.example.org'], ['*.example.com']],
      ],
    );
  });

  it('are answered from a namespace only for its own wildcards, and never over HTTP', () => {
    const view = viewOf([
      ingressClass,
      secured('shop', '*.s.apps.example.org'),
      secured('duo', '*.d.apps.example.org'),
      responses('shop', '*.s.apps.example.org', '*.d.apps.example.org', '*.apps.example.org'),
      responses('kube-system', '*.k.apps.example.org'),
    ]);
    assert.deepEqual(
      challengeRecords(view, httpRoutes(view)).map(([name]) => name),
      ['_acme-challenge.k.apps.example.org', '_acme-challenge.s.apps.example.org'],
    );
    assert.deepEqual(challengeResponses(view, httpRoutes(view)), {});
  });

  it('are not answered for a wildcard that is reserved for another namespace', () => {
    const view = viewOf([
      ...classes('*.apps.example.org=duo'),
      secured('shop', '*.apps.example.org', '*.s.apps.example.org'),
      responses('shop', '*.apps.example.org', '*.s.apps.example.org'),
    ]);
    assert.deepEqual(challengeRecords(view, httpRoutes(view)), []);
  });
});
