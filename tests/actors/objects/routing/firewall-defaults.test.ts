// What a machine reports of a firewall that denies by default, and what users are told about their ports.

import assert from 'node:assert/strict';
import { viewOf } from '../view-of.ts';
import {
  summarizeFirewall,
  FIREWALL_ANNOTATION,
  closedPortWarnings,
} from '../../../../actors/objects/routing/firewall-defaults.ts';
import { firewallChains } from '../../../../actors/objects/routing/host-firewall.ts';
import { asStored } from '../../../stored-objects.ts';
import { publishedPorts } from '../../../../actors/node/health/published-ports.ts';
import { openAccessFindings } from '../../../../actors/resources/health/open-access.ts';
import { createMemoryStore } from '../memory-store.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { firewallClosure } from '../../../../actors/zone/health/firewall-closure.ts';

const UFW = `-P INPUT DROP
-N ufw-before-input
-N ufw-not-local
-N ufw-user-input
-A INPUT -j ufw-before-input
-A ufw-before-input -i lo -j ACCEPT
-A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A ufw-before-input -j ufw-not-local
-A ufw-before-input -j ufw-user-input
-A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN
-A ufw-not-local -j DROP
-A ufw-user-input -p tcp -m multiport --dports 22,8000:8009 -j ACCEPT
-A ufw-user-input -s 192.0.2.0/24 -p tcp -m tcp --dport 9000 -j ACCEPT
`;

function siteWith(port: number, grants: Record<string, string> = {}) {
  const summary = summarizeFirewall(firewallChains({ iptables: UFW }))!;
  const service = asStored<Stored<'Service'>>({
    metadata: { name: 'web', namespace: 'shop', uid: 'web' },
    spec: { type: 'LoadBalancer', ports: [{ port }] },
    status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
  });
  const view = viewOf([
    {
      kind: 'Node',
      object: { metadata: { name: 'm1', annotations: { [FIREWALL_ANNOTATION]: summary } } },
    },
    { kind: 'Node', object: { metadata: { name: 'm2' } } },
    { kind: 'Namespace', object: { metadata: { name: 'shop', annotations: grants } } },
    { kind: 'Service', object: service },
  ]);
  return {
    warnings: closedPortWarnings(view, service),
    accesses: [...publishedPorts(view, true)[0]!.byDefault],
    faults: openAccessFindings(view, createMemoryStore().view, 0).map(({ about }) => about),
  };
}

describe('a firewall that denies by default', () => {
  it("is not Docker's, which denies only forwarding", () => {
    assert.equal(
      summarizeFirewall(firewallChains({ iptables: '-P INPUT ACCEPT\n-P FORWARD DROP\n' })),
      undefined,
    );
  });

  it('closes a port without a rule, and the warning names the machine and the rule', () => {
    const { warnings, accesses } = siteWith(5432);
    assert.match(warnings.join(), /firewall of m1 denies .*: ufw allow 5432\/tcp$/);
    assert.deepEqual(accesses, [['m1', 'closed']]);
  });

  it('is what `skein why` names for a URL that all its machines close', () => {
    const annotations = {
      [FIREWALL_ANNOTATION]: summarizeFirewall(firewallChains({ iptables: UFW }))!,
    };
    const status = { addresses: [{ type: 'InternalIP', address: '192.0.2.1' }] };
    const view = viewOf([
      {
        kind: 'Node',
        object: asStored<Stored<'Node'>>({
          metadata: { name: 'm1', uid: 'm1', annotations },
          status,
        }),
      },
      { kind: 'Node', object: { metadata: { name: 'm2' } } },
    ]);
    assert.match(
      JSON.stringify(firewallClosure(view, '192.0.2.1', 8080)),
      /outage.*ufw allow 8080\/tcp/,
    );
    assert.equal(firewallClosure(view, '192.0.2.1', 8005), undefined);
    assert.equal(firewallClosure(view, 'shop.test', 8080), undefined);
  });

  it('leaves a port with a rule open, or open to the clients of that rule', () => {
    assert.deepEqual(siteWith(8005), { warnings: [], accesses: [], faults: [] });
    assert.deepEqual(siteWith(9000), {
      warnings: [],
      accesses: [['m1', 'restricted']],
      faults: [],
    });
  });

  it('lets an inherited port pass, as a fault until an administrator decides or a rule opens it', () => {
    const inherited = { 'inherited.skein.dev/firewall-exceptions': '5432/tcp,8005/tcp' };
    const decide = (ports: string): Record<string, string> => ({
      ...inherited,
      'skein.dev/firewall-exceptions': ports,
    });
    assert.deepEqual(siteWith(5432, inherited), {
      warnings: [],
      accesses: [],
      faults: ['ports of namespace shop'],
    });
    assert.deepEqual(siteWith(8005, inherited).faults, []);
    assert.deepEqual(siteWith(5432, decide('5432/tcp')), {
      warnings: [],
      accesses: [],
      faults: [],
    });
    assert.deepEqual(siteWith(5432, decide('')).accesses, [['m1', 'closed']]);
  });
});
