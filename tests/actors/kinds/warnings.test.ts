// Warnings for accepted objects. They use Kubernetes' wording, because clients show and match them.

import assert from 'node:assert/strict';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { createAuthority } from '../api/certificates.ts';
import type { KindName, ObjectTypes } from '../../../actors/kinds/kinds.ts';
import { kindNames } from '../../../actors/kinds/kind-table.ts';
import { statusWarningsOf, warningsOf } from '../../../actors/kinds/warnings/kind-warnings.ts';

const container = { name: 'c', image: 'x' };

const ofPod = (spec: Partial<PodSpec>, annotations = {}): readonly string[] =>
  warningsOf('Pod', {
    metadata: { name: 'a', annotations },
    spec: { containers: [container], ...spec },
  });

const found = (kind: KindName, object: unknown): readonly string[] =>
  warningsOf(kind, object as ObjectTypes[KindName]);

describe('the writer of a pod is warned of', () => {
  const env = (...values: readonly string[]): PodSpec => ({
    containers: [{ ...container, env: values.map((value) => ({ name: 'A', value })) }],
  });
  const ports = (...given: readonly object[]): PodSpec => ({
    containers: [{ ...container, ports: given.map((port) => ({ containerPort: 80, ...port })) }],
  });
  const C = 'spec.containers[0]';
  const hides = `${C}.env[1]: hides previous definition of "A", which may be dropped when using apply`;
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';

  const rows: readonly (readonly [string, Partial<PodSpec>, readonly string[]])[] = [
    [
      'half a byte of memory',
      { containers: [{ ...container, resources: { limits: { memory: '512m', cpu: '500m' } } }] },
      [
        `${C}.resources.limits[memory]: fractional byte value "512m" is invalid, must be an integer`,
      ],
    ],
    ['a variable given twice', env('1', '2'), [hides]],
    ['no variable that adds to the first', env('1', '$(A):2'), []],
    ['a variable that is itself', env('1', '$(A)'), [hides]],
    [
      'a label of nodes that was replaced',
      { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } },
      [
        'spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead',
      ],
    ],
    [
      'ports that overlap',
      ports({}, { hostPort: 80 }),
      [`${C}.ports[1]: overlapping port definition with ${C}.ports[0]`],
    ],
    [
      'ports of one name',
      ports({ name: 'a' }, { name: 'a', containerPort: 81 }),
      [
        `${C}.ports[1]: duplicate port name "a" with ${C}.ports[0], services and probes that select ports by name will use ${C}.ports[0]`,
      ],
    ],
    [
      'an affinity to no pod',
      { affinity: { podAntiAffinity: { [required]: [{ topologyKey: 'a' }] } } },
      [
        `spec.affinity.podAntiAffinity.${required}[0].labelSelector: a null labelSelector results in matching no pod`,
      ],
    ],
    [
      'a volume that nothing serves any more',
      { volumes: [{ name: 'v', gitRepo: { repository: 'x' } }] },
      ['spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+'],
    ],
    [
      'files of a volume that lie in each other’s way',
      {
        volumes: [
          {
            name: 'v',
            configMap: {
              name: 'm',
              items: [
                { key: 'a', path: 'x' },
                { key: 'b', path: 'x/y' },
              ],
            },
          },
        ],
      },
      ['volume "v" (ConfigMap "m"): overlapping paths: "x/y" with "x"'],
    ],
    [
      'a secret named twice',
      { imagePullSecrets: [{ name: 's' }, { name: 's' }] },
      ['spec.imagePullSecrets[1].name: duplicate name "s"'],
    ],
  ];
  for (const [what, spec, warnings] of rows) {
    it(what, () => assert.deepEqual(ofPod(spec), warnings));
  }

  it('annotations that became fields', () => {
    assert.deepEqual(ofPod({}, { 'seccomp.security.alpha.kubernetes.io/pod': 'x' }), [
      'metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]: non-functional in v1.27+; use the "seccompProfile" field instead',
    ]);
  });
});

describe('the writer of another kind is warned', () => {
  it('of the pods of a template, by where they stand', () => {
    const template = {
      spec: { containers: [container], nodeSelector: { 'beta.kubernetes.io/os': 'a' } },
    };
    const words =
      'nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead';
    const job = { spec: { template } };
    for (const kind of ['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job'] as const) {
      const object = { metadata: { name: 'a' }, spec: { template } };
      assert.deepEqual(found(kind, object), [`spec.template.spec.${words}`], kind);
    }
    assert.deepEqual(found('CronJob', { metadata: { name: 'a' }, spec: { jobTemplate: job } }), [
      `spec.jobTemplate.spec.template.spec.${words}`,
    ]);
  });

  it('of a name that no host can have', () => {
    assert.match(
      found('Deployment', { metadata: { name: 'a.b' } }).join(),
      /^metadata\.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended: \[/,
    );
  });

  it('of fields of a Service that are ignored', () => {
    const spec = { clusterIP: 'None', externalIPs: ['192.0.2.1'], externalName: 'x' };
    assert.deepEqual(found('Service', { spec }), [
      'spec.externalIPs is ignored for headless services',
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ]);
  });

  it('of classes that annotations name', () => {
    const metadata = {
      annotations: {
        'kubernetes.io/ingress.class': 'x',
        'volume.beta.kubernetes.io/storage-class': 'x',
      },
    };
    assert.deepEqual(found('Ingress', { metadata, spec: {} }), [
      `annotation "kubernetes.io/ingress.class" is deprecated, please use 'spec.ingressClassName' instead`,
    ]);
    assert.equal(found('PersistentVolumeClaim', { metadata, spec: {} }).length, 1);
  });

  it('of addresses that other programs may read otherwise', () => {
    const words = 'will be considered invalid in a future Kubernetes release: use';
    const odd = (path: string, text = '010.0.0.1'): string =>
      `${path}: non-standard IP address "${text}" ${words} "10.0.0.1"`;
    const range = (path: string): string =>
      `${path}: non-standard CIDR value "010.0.0.0/8" ${words} "10.0.0.0/8"`;
    const ip = '010.0.0.1';
    const cidr = '010.0.0.0/8';
    const rows: readonly (readonly [KindName, object, readonly string[]])[] = [
      [
        'Pod',
        {
          metadata: { name: 'a' },
          spec: {
            containers: [container],
            dnsConfig: { nameservers: [ip] },
            hostAliases: [{ ip: '::ffff:10.0.0.1' }],
          },
        },
        [odd('spec.dnsConfig.nameservers[0]'), odd('spec.hostAliases[0].ip', '::ffff:10.0.0.1')],
      ],
      [
        'Service',
        {
          spec: {
            type: 'LoadBalancer',
            externalIPs: [ip],
            loadBalancerIP: ip,
            loadBalancerSourceRanges: [cidr],
          },
        },
        [
          odd('spec.externalIPs[0]'),
          odd('spec.loadBalancerIP'),
          range('spec.loadBalancerSourceRanges[0]'),
        ],
      ],
      [
        'Endpoints',
        { subsets: [{ addresses: [{ ip }], notReadyAddresses: [{ ip }] }] },
        [odd('subsets[0].addresses[0].ip'), odd('subsets[0].notReadyAddresses[0].ip')],
      ],
      [
        'EndpointSlice',
        { addressType: 'IPv4', endpoints: [{ addresses: [ip] }] },
        [odd('endpoints[0].addresses[0]')],
      ],
      [
        'NetworkPolicy',
        {
          spec: {
            ingress: [{ from: [{ ipBlock: { cidr } }] }],
            egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/7', except: [cidr] } }] }],
          },
        },
        [
          range('spec.ingress[0].from[0].ipBlock.cidr'),
          range('spec.egress[0].to[0].ipBlock.except[0]'),
        ],
      ],
      ['Node', { spec: { podCIDRs: [cidr] } }, [range('spec.podCIDRs[0]')]],
    ];
    for (const [kind, object, warnings] of rows)
      assert.deepEqual(found(kind, object), warnings, kind);
    const status = { podIPs: [{ ip }], hostIPs: [{ ip }], loadBalancer: { ingress: [{ ip }] } };
    assert.deepEqual(statusWarningsOf('Pod', { status }), [
      odd('status.podIPs[0].ip'),
      odd('status.hostIPs[0].ip'),
    ]);
    for (const kind of ['Service', 'Ingress'] as const) {
      const told = statusWarningsOf(kind, { status });
      assert.deepEqual(told, [odd('status.loadBalancer.ingress[0]')]);
    }
  });

  it('of a TLS Secret whose parts are missing or do not match', async () => {
    const { issue } = await createAuthority();
    const [one, other] = [await issue('CN=a', 'server'), await issue('CN=b', 'server')];
    const secret = (crt: string, key: string): readonly string[] =>
      found('Secret', {
        type: 'kubernetes.io/tls',
        data: { 'tls.crt': btoa(crt), 'tls.key': btoa(key) },
      });
    assert.deepEqual(secret(one.certificate, one.key), []);
    const rows: readonly (readonly [string, string, string])[] = [
      [one.certificate, other.key, 'private key does not match public key'],
      ['', one.key, 'failed to find any PEM data in certificate input'],
      [one.certificate, 'x', 'failed to find any PEM data in key input'],
      [
        one.key,
        one.certificate,
        'failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched',
      ],
      [
        one.certificate,
        one.certificate,
        'found a certificate rather than a key in the PEM for the private key',
      ],
    ];
    for (const [crt, key, words] of rows) assert.deepEqual(secret(crt, key), [`tls: ${words}`]);
  });

  it('of AppArmor annotations, unless a field says the same', () => {
    const name = 'container.apparmor.security.beta.kubernetes.io/c';
    const annotations = { [name]: 'runtime/default' };
    const words = `[${name}]: deprecated since v1.30; use the "appArmorProfile" field instead`;
    const profile = { appArmorProfile: { type: 'RuntimeDefault' } };
    assert.deepEqual(ofPod({}, annotations), [`metadata.annotations${words}`]);
    assert.deepEqual(ofPod({ securityContext: profile }, annotations), []);
    const own = [{ ...container, securityContext: profile }];
    assert.deepEqual(ofPod({ containers: own }, annotations), []);
    const template = { metadata: { annotations }, spec: { containers: [container] } };
    assert.deepEqual(found('Deployment', { metadata: { name: 'a' }, spec: { template } }), [
      `spec.template.metadata.annotations${words}`,
    ]);
  });

  it('of fields of Nodes that nothing reads', () => {
    assert.deepEqual(found('Node', { spec: { configSource: {}, externalID: 'x' } }), [
      'spec.configSource: the feature is removed',
      'spec.externalID: this field is deprecated, and is unused by Kubernetes',
    ]);
  });

  it('of a quota that allows more requests than limits, and of endless revisions', () => {
    const hard = { cpu: '2', 'limits.cpu': '1', 'requests.memory': '1Gi', 'limits.memory': '1Gi' };
    assert.deepEqual(found('ResourceQuota', { spec: { hard } }), [
      'ResourceQuota cpu (2) should be less than limits.cpu (1)',
    ]);
    assert.match(
      found('StatefulSet', { spec: { revisionHistoryLimit: -1 } }).join(),
      /a value >= 0/,
    );
  });

  it('of an update only where Kubernetes does so', () => {
    const spec = { containers: [container], nodeSelector: { 'beta.kubernetes.io/os': 'a' } };
    const at = (generation: number): object => ({
      metadata: { name: 'a.b', generation },
      spec: { ...spec, template: { spec } },
    });
    const update = (kind: KindName, before: object, after: object): number =>
      warningsOf(kind, after as ObjectTypes[KindName], before as ObjectTypes[KindName]).length;
    assert.equal(found('Pod', at(1)).length, 2);
    assert.equal(update('Pod', at(1), at(2)), 0);
    assert.equal(found('Deployment', at(1)).length, 2);
    assert.equal(update('Deployment', at(1), at(2)), 1);
    assert.equal(update('Deployment', at(1), at(1)), 0);
    const service = { metadata: { generation: 1 }, spec: { externalName: 'x' } };
    assert.equal(update('Service', service, service), 1);
  });

  it('of nothing, when the object says next to nothing', () => {
    for (const kind of kindNames)
      assert.deepEqual(found(kind, { metadata: { name: 'a' } }), [], kind);
  });
});
