// What policies mean, as a table: each case has policies, and lines that say who does and who does not reach whom.
//
//   all > x/a:80/TCP no        FROM > TO:PORT/PROTOCOL, where `all`, `x/*`, `*/a` and no port mean several
//
// Without a line a connection goes through, and the last line that fits counts. All pairs are tried.

import type { NetworkPolicy, NetworkPolicySpec } from 'kubernetes-types/networking/v1.d.ts';
import type { ClusterNetworkPolicy } from '../../../../../actors/node/routing/policies/cluster-policy-rules.ts';

/** Three namespaces with three pods each. Every pod serves every tested port. */
export interface Person {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly address: string;
  /** The number that the port `web` has in this pod. */
  readonly web: number;
}

export const people: readonly Person[] = ['x', 'y', 'z'].flatMap((namespace, row) =>
  ['a', 'b', 'c'].map((name, column) => ({
    namespace,
    name,
    uid: `${namespace}-${name}`,
    address: `10.244.1.${10 * (row + 1) + column + 1}`,
    web: namespace === 'z' ? 81 : 80,
  })),
);

/** Somebody who is no pod. */
export const outsider = { namespace: 'outside', name: 'outside', address: '192.0.2.9' };

export const doors = [
  { port: 80, protocol: 'TCP' },
  { port: 81, protocol: 'TCP' },
  { port: 80, protocol: 'UDP' },
  { port: 81, protocol: 'UDP' },
  { port: 81, protocol: 'SCTP' },
] as const;

type Door = (typeof doors)[number];

/** Those of the whole cluster have no namespace. */
export type AnyPolicy = NetworkPolicy | ClusterNetworkPolicy;

export interface Moment {
  /** Beside those of the moments before, or in their place. */
  readonly policies: readonly AnyPolicy[];
  /** Only these namespaces and pods have the label `more: yes`. */
  readonly labelled?: readonly string[];
  readonly lines: readonly string[];
}

export interface Case extends Moment {
  readonly says: string;
  readonly later?: readonly Moment[];
}

export const policy = (at: string, spec: NetworkPolicySpec): NetworkPolicy => {
  const [namespace, name] = at.split('/') as [string, string];
  return { metadata: { namespace, name }, spec };
};

export const pod = (...names: string[]): NetworkPolicySpec['podSelector'] => ({
  matchExpressions: [{ key: 'pod', operator: 'In', values: names }],
});
export const space = (name: string): NetworkPolicySpec['podSelector'] => ({
  matchLabels: { space: name },
});
const a = pod('a');

const wide = (name: string, spec: ClusterNetworkPolicy['spec']): ClusterNetworkPolicy => ({
  metadata: { name },
  ...(spec && { spec }),
});
/** Pods of these names in all namespaces. */
const everywhere = (...names: string[]) => ({
  pods: { namespaceSelector: {}, podSelector: pod(...names) },
});

export const cases: readonly Case[] = [
  {
    says: 'lets everything through where there is no policy',
    policies: [],
    lines: [],
  },
  {
    says: 'lets nobody in without rules, and closes only this direction',
    policies: [policy('x/closed', { podSelector: {} })],
    lines: ['all > x/* no'],
  },
  {
    says: 'lets nobody in with an empty list of rules',
    policies: [policy('x/closed', { podSelector: a, ingress: [] })],
    lines: ['all > x/a no'],
  },
  {
    says: 'lets all in with an empty rule',
    policies: [policy('x/open', { podSelector: a, ingress: [{}] })],
    lines: [],
  },
  {
    says: 'closes the way out, too, if there are rules for it and no types',
    policies: [policy('x/a', { podSelector: a, egress: [{ to: [{ podSelector: pod('b') }] }] })],
    lines: ['all > x/a no', 'x/a > all no', 'x/a > x/b yes'],
  },
  {
    says: 'closes only the way out if only that is named',
    policies: [policy('x/a', { podSelector: a, policyTypes: ['Egress'] })],
    lines: ['x/a > all no'],
  },
  {
    says: 'takes a pod selector alone as pods of the own namespace',
    policies: [policy('x/a', { podSelector: a, ingress: [{ from: [{ podSelector: pod('b') }] }] })],
    lines: ['all > x/a no', 'x/b > x/a yes'],
  },
  {
    says: 'wants both selectors of one entry',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [{ from: [{ podSelector: pod('b'), namespaceSelector: space('y') }] }],
      }),
    ],
    lines: ['all > x/a no', 'y/b > x/a yes'],
  },
  {
    says: 'wants either of two entries',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [{ from: [{ podSelector: pod('b') }, { namespaceSelector: space('y') }] }],
      }),
    ],
    lines: ['all > x/a no', 'x/b > x/a yes', 'y/* > x/a yes'],
  },
  {
    says: 'takes an empty selector of namespaces as all pods, and not as everybody',
    policies: [policy('x/a', { podSelector: a, ingress: [{ from: [{ namespaceSelector: {} }] }] })],
    lines: ['outside > x/a no'],
  },
  {
    says: 'adds up what several policies allow',
    policies: [
      policy('x/one', { podSelector: {}, ingress: [{ from: [{ podSelector: pod('b') }] }] }),
      policy('x/two', { podSelector: a, ingress: [{ from: [{ podSelector: pod('c') }] }] }),
    ],
    lines: ['all > x/* no', 'x/b > x/* yes', 'x/c > x/a yes'],
  },
  {
    says: 'judges at both ends',
    policies: [
      policy('x/out', { podSelector: a, policyTypes: ['Egress'], egress: [{}] }),
      policy('y/in', { podSelector: a, ingress: [{ from: [{ namespaceSelector: space('z') }] }] }),
    ],
    lines: ['all > y/a no', 'z/* > y/a yes'],
  },
  {
    says: 'means TCP if a port names no protocol',
    policies: [policy('x/a', { podSelector: a, ingress: [{ ports: [{ port: 80 }] }] })],
    lines: ['all > x/a no', 'all > x/a:80/TCP yes'],
  },
  {
    says: 'takes a protocol without a port as all its ports',
    policies: [policy('x/a', { podSelector: a, ingress: [{ ports: [{ protocol: 'TCP' }] }] })],
    lines: ['all > x/a:80/UDP no', 'all > x/a:81/UDP no', 'all > x/a:81/SCTP no'],
  },
  {
    says: 'knows UDP, SCTP and ranges',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [
          { ports: [{ protocol: 'UDP', port: 80 }] },
          { ports: [{ protocol: 'SCTP', port: 79, endPort: 81 }] },
        ],
      }),
    ],
    lines: ['all > x/a no', 'all > x/a:80/UDP yes', 'all > x/a:81/SCTP yes'],
  },
  {
    says: 'looks up the name of a port in the pod that accepts',
    policies: [
      policy('x/in', { podSelector: {}, ingress: [{ ports: [{ port: 'web' }] }] }),
      policy('z/in', { podSelector: {}, ingress: [{ ports: [{ port: 'web' }] }] }),
    ],
    lines: ['all > x/* no', 'all > z/* no', 'all > x/*:80/TCP yes', 'all > z/*:81/TCP yes'],
  },
  {
    says: 'does so on the way out as well, where each pod has its own number',
    policies: [
      policy('x/out', {
        podSelector: a,
        policyTypes: ['Egress'],
        egress: [{ to: [{ namespaceSelector: {} }], ports: [{ port: 'web' }] }],
      }),
    ],
    lines: ['x/a > all no', 'x/a > x/*:80/TCP yes', 'x/a > y/*:80/TCP yes', 'x/a > z/*:81/TCP yes'],
  },
  {
    says: 'knows ranges of addresses, of pods as well, with exceptions',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [{ from: [{ ipBlock: { cidr: '10.244.1.0/27', except: ['10.244.1.20/30'] } }] }],
      }),
    ],
    // The exception has the addresses of all y, and the range ends with that of z/a.
    lines: ['all > x/a no', 'x/* > x/a yes', 'z/a > x/a yes'],
  },
  {
    says: 'lets another entry allow what one excepts',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [
          { from: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.244.1.20/30'] } }] },
          { from: [{ ipBlock: { cidr: '10.244.1.21/32' } }] },
        ],
      }),
    ],
    lines: ['y/* > x/a no', 'y/a > x/a yes'],
  },
  {
    says: 'knows a hundred exceptions, also some inside of others',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [
          {
            from: [
              {
                ipBlock: {
                  cidr: '0.0.0.0/0',
                  except: [
                    ...Array.from({ length: 100 }, (_, at) => `192.0.2.${at * 2}/32`),
                    '192.0.2.64/27',
                    '10.244.1.20/30',
                  ],
                },
              },
            ],
          },
        ],
      }),
    ],
    lines: ['y/* > x/a no'],
  },
  {
    says: 'wants a peer and a port of the same rule',
    policies: [
      policy('x/a', {
        podSelector: a,
        ingress: [
          { from: [{ podSelector: pod('b') }], ports: [{ port: 80 }] },
          { from: [{ podSelector: pod('c') }], ports: [{ port: 81 }] },
        ],
      }),
    ],
    lines: ['all > x/a no', 'x/b > x/a:80/TCP yes', 'x/c > x/a:81/TCP yes'],
  },
  {
    says: 'closes a namespace to the outside, and lets it answer within',
    policies: [
      policy('x/closed', {
        podSelector: {},
        policyTypes: ['Ingress', 'Egress'],
        ingress: [{ from: [{ podSelector: {} }] }],
        egress: [{ to: [{ podSelector: {} }] }],
      }),
    ],
    lines: ['all > x/* no', 'x/* > all no', 'x/* > x/* yes'],
  },
  {
    says: 'lets a rule of the cluster decide before a namespace does',
    policies: [
      policy('x/open', { podSelector: {}, ingress: [{}] }),
      policy('y/closed', { podSelector: {} }),
      wide('order', {
        tier: 'Admin',
        priority: 5,
        subject: { namespaces: {} },
        ingress: [
          { action: 'Deny', from: [everywhere('b')] },
          { action: 'Accept', from: [everywhere('b', 'c')] },
        ],
      }),
    ],
    lines: ['all > y/* no', '*/c > all yes', '*/b > all no', 'all > outside yes'],
  },
  {
    says: 'asks the lower number first, and passes on to the namespace',
    policies: [
      policy('x/closed', { podSelector: {} }),
      wide('late', {
        tier: 'Admin',
        priority: 20,
        subject: { namespaces: {} },
        ingress: [{ action: 'Accept', from: [{ namespaces: {} }] }],
      }),
      wide('soon', {
        tier: 'Admin',
        priority: 10,
        subject: everywhere('a'),
        ingress: [{ action: 'Pass', from: [{ namespaces: space('z') }] }],
      }),
    ],
    lines: ['z/* > x/a no', 'outside > x/* no'],
  },
  {
    says: 'closes pods without a policy of their own by the last tier',
    policies: [
      policy('x/open', { podSelector: a, ingress: [{}] }),
      wide('default', {
        tier: 'Baseline',
        priority: 0,
        subject: { namespaces: space('x') },
        ingress: [
          { action: 'Pass', from: [{ namespaces: space('y') }] },
          { action: 'Deny', from: [{ namespaces: {} }] },
        ],
      }),
    ],
    lines: ['all > x/* no', 'y/* > x/* yes', 'outside > x/* yes', 'all > x/a yes'],
  },
  {
    says: 'accepts nobody by a selector that cannot be read',
    policies: [
      wide('odd', {
        tier: 'Admin',
        priority: 1,
        subject: { namespaces: space('x') },
        ingress: [
          {
            action: 'Accept',
            from: [
              {
                namespaces: { matchExpressions: [{ key: 'space', operator: 'in', values: ['y'] }] },
              },
            ],
          },
          { action: 'Deny', from: [{ namespaces: {} }] },
        ],
      }),
    ],
    lines: ['all > x/* no', 'outside > x/* yes'],
  },
  {
    says: 'knows networks, protocols and names of ports for the cluster, too',
    policies: [
      wide('out', {
        tier: 'Admin',
        priority: 1,
        subject: everywhere('a'),
        egress: [
          {
            action: 'Accept',
            to: [{ namespaces: {} }],
            protocols: [{ destinationNamedPort: 'web' }],
          },
          {
            action: 'Deny',
            to: [{ networks: ['0.0.0.0/0'] }],
            protocols: [
              { tcp: {} },
              { udp: { destinationPort: { range: { start: 70, end: 80 } } } },
            ],
          },
        ],
      }),
    ],
    lines: [
      '*/a > all:80/TCP no',
      '*/a > all:81/TCP no',
      '*/a > all:80/UDP no',
      '*/a > x/*:80/TCP yes',
      '*/a > y/*:80/TCP yes',
      '*/a > z/*:81/TCP yes',
    ],
  },
];

type Someone = Pick<Person, 'namespace' | 'name'>;

const isMeant = (text: string, { namespace, name }: Someone): boolean => {
  if (text === 'all') return true;
  const [wantedSpace, wantedName] = text.split('/') as [string, string | undefined];
  const fits = (wanted: string, is: string): boolean => wanted === '*' || wanted === is;
  return fits(wantedSpace, namespace) && (wantedName === undefined || fits(wantedName, name));
};

/** What the lines of a case say. A pod always reaches itself. */
export function isLet(lines: readonly string[], from: Someone, to: Someone, door: Door): boolean {
  if (from === to) return true;
  let verdict = true;
  for (const line of lines) {
    const [, who, whom, port, verdictText] = /^(\S+) > ([^\s:]+)(?::(\S+))? (yes|no)$/.exec(line)!;
    const isDoor = port === undefined || port === `${door.port}/${door.protocol}`;
    if (isMeant(who!, from) && isMeant(whom!, to) && isDoor) verdict = verdictText === 'yes';
  }
  return verdict;
}
