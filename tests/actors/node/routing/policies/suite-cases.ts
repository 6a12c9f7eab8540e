// What Kubernetes' own suite for NetworkPolicies expects (Netpol), where policy-cases.ts does not say it already.

import type {
  NetworkPolicyEgressRule,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  NetworkPolicySpec,
} from 'kubernetes-types/networking/v1.d.ts';
import { pod, policy, space, type Case } from './policy-cases.ts';

type Selector = NetworkPolicySpec['podSelector'];

const a = pod('a');
const b = pod('b');
const all: Selector = {};
const y = space('y');
const notX: Selector = {
  matchExpressions: [{ key: 'space', operator: 'NotIn', values: ['x'] }],
};
const byName = (operator: string, name: string): Selector => ({
  matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator, values: [name] }],
});
const port = (number: number, protocol = 'TCP'): NetworkPolicyPort => ({ port: number, protocol });

/** Policies of the namespace x. */
const into = (podSelector: Selector, ...ingress: NetworkPolicyIngressRule[]) =>
  policy('x/in', { podSelector, policyTypes: ['Ingress'], ingress });
const outOf = (podSelector: Selector, ...egress: NetworkPolicyEgressRule[]) =>
  policy('x/out', { podSelector, policyTypes: ['Egress'], egress });
const named = (name: string, made: ReturnType<typeof policy>) => ({
  ...made,
  metadata: { ...made.metadata, name },
});
const from = (...peers: NetworkPolicyPeer[]): NetworkPolicyIngressRule => ({ from: peers });

export const suiteCases: readonly Case[] = [
  {
    says: 'closes all ways in and out',
    policies: [into(all), outOf(all)],
    lines: ['all > x/* no', 'x/* > all no'],
  },
  {
    says: 'opens one pod of a closed namespace to all pods',
    policies: [
      named('closed', into(all)),
      into(a, from({ podSelector: {}, namespaceSelector: {} })),
    ],
    lines: ['all > x/* no', 'all > x/a yes', 'outside > x/a no'],
  },
  {
    says: 'lets one namespace in, or all but one, by labels and by name',
    policies: [into(a, from({ namespaceSelector: y }))],
    lines: ['all > x/a no', 'y/* > x/a yes'],
    later: [
      {
        policies: [into(a, from({ namespaceSelector: byName('In', 'y') }))],
        lines: ['all > x/a no', 'y/* > x/a yes'],
      },
      {
        policies: [into(a, from({ namespaceSelector: notX }, { podSelector: b }))],
        lines: ['x/* > x/a no', 'x/b > x/a yes', 'outside > x/a no'],
      },
      {
        policies: [into(a, from({ namespaceSelector: notX, podSelector: pod('b', 'c') }))],
        lines: ['all > x/a no', 'y/* > x/a yes', 'z/* > x/a yes', '*/a > x/a no'],
      },
    ],
  },
  {
    says: 'opens one port, and a second one by another policy',
    policies: [into(a, { ...from({ namespaceSelector: y }), ports: [port(81)] })],
    lines: ['all > x/a no', 'y/* > x/a:81/TCP yes'],
    later: [
      {
        policies: [
          named('more', into(a, { ...from({ namespaceSelector: y }), ports: [port(80)] })),
        ],
        lines: ['all > x/a no', 'y/* > x/a:80/TCP yes', 'y/* > x/a:81/TCP yes'],
      },
    ],
  },
  {
    says: 'opens a port by its name to one namespace',
    policies: [into(a, { ...from({ namespaceSelector: y }), ports: [{ port: 'web' }] })],
    lines: ['all > x/a no', 'y/* > x/a:80/TCP yes'],
  },
  {
    says: 'follows a policy that changes, and one that opens what another closes',
    policies: [into(all, {})],
    lines: [],
    later: [
      { policies: [into(all)], lines: ['all > x/* no'] },
      {
        policies: [into(all, { ports: [port(80)] })],
        lines: ['all > x/* no', 'all > x/*:80/TCP yes'],
      },
      { policies: [named('open', into(all, {}))], lines: [] },
      {
        policies: [outOf(all, { ports: [port(80)] })],
        lines: ['x/* > all no', 'x/* > all:80/TCP yes'],
      },
      { policies: [named('free', outOf(all, {}))], lines: [] },
    ],
  },
  {
    says: 'follows a namespace and a pod whose labels change',
    policies: [
      into(
        a,
        from(
          { namespaceSelector: { matchLabels: { more: 'yes' } } },
          { podSelector: { matchLabels: { more: 'yes' } } },
        ),
      ),
    ],
    lines: ['all > x/a no'],
    later: [
      { policies: [], labelled: ['y'], lines: ['all > x/a no', 'y/* > x/a yes'] },
      { policies: [], labelled: ['x/b'], lines: ['all > x/a no', 'x/b > x/a yes'] },
    ],
  },
  {
    says: 'closes a pod when it gets the label',
    policies: [into({ matchLabels: { more: 'yes' } })],
    lines: [],
    later: [{ policies: [], labelled: ['x/a'], lines: ['all > x/a no'] }],
  },
  {
    says: 'keeps other namespaces out',
    policies: [into(all, from({ podSelector: {} }))],
    lines: ['all > x/* no', 'x/* > x/* yes'],
  },
  {
    says: 'knows both directions in one policy, and each by itself',
    policies: [
      policy('x/both', {
        podSelector: a,
        policyTypes: ['Ingress', 'Egress'],
        ingress: [from({ podSelector: b })],
        egress: [{ ports: [port(80)] }],
      }),
    ],
    lines: ['all > x/a no', 'x/b > x/a yes', 'x/a > all no', 'x/a > all:80/TCP yes'],
    later: [
      {
        policies: [policy('x/both', { podSelector: a, policyTypes: ['Egress'], egress: [{}] })],
        lines: [],
      },
      { policies: [into(a)], lines: ['all > x/a no'] },
    ],
  },
  {
    says: 'refuses at the client what the server would accept',
    policies: [
      outOf(a, { to: [{ namespaceSelector: y, podSelector: a }] }),
      policy('y/in', {
        podSelector: pod('a', 'b'),
        ingress: [from({ namespaceSelector: space('x'), podSelector: a })],
      }),
    ],
    lines: ['all > y/a no', 'all > y/b no', 'x/a > all no', 'x/a > y/a yes'],
  },
  {
    says: 'lets out to all namespaces but one',
    policies: [outOf(a, { to: [{ namespaceSelector: byName('NotIn', 'y') }] })],
    lines: ['x/a > y/* no', 'x/a > outside no'],
  },
  {
    says: 'lets out to one address, or to a range without one',
    policies: [outOf(a, { to: [{ ipBlock: { cidr: '10.244.1.22/32' } }] })],
    lines: ['x/a > all no', 'x/a > y/b yes'],
    later: [
      {
        policies: [
          outOf(a, { to: [{ ipBlock: { cidr: '0.0.0.0/4', except: ['10.244.1.12/32'] } }] }),
        ],
        lines: ['x/a > x/b no', 'x/a > outside no'],
      },
      {
        policies: [outOf(a, { to: [{ ipBlock: { cidr: '10.244.1.12/32' } }] })],
        lines: ['x/a > all no', 'x/a > x/b yes'],
      },
    ],
  },
  {
    says: 'takes no protocol for another one',
    policies: [into(a, { ports: [port(81, 'SCTP')] })],
    lines: ['all > x/a no', 'all > x/a:81/SCTP yes'],
    later: [
      {
        policies: [into(a, { ports: [port(81, 'UDP')] })],
        lines: ['all > x/a no', 'all > x/a:81/UDP yes'],
      },
    ],
  },
];
