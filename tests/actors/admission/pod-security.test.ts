// Namespaces hold their pods to the Pod Security Standards that their labels name.

import assert from 'node:assert/strict';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { checkedPod } from '../../../actors/admission/pod-security/checked-pod.ts';
import { violationsOf } from '../../../actors/admission/pod-security/standard-rules.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { createFixture, deployment, pod } from '../api/api-fixture.ts';
import { warningsIn } from './admission-fixture.ts';

const PODS = '/api/v1/namespaces/safe/pods';
const merge = { 'content-type': 'application/merge-patch+json' };
const labelled = (labels: JsonObject): JsonObject => ({
  metadata: {
    name: 'safe',
    labels: Object.fromEntries(
      Object.entries(labels).map(([key, value]) => [`pod-security.kubernetes.io/${key}`, value]),
    ),
  },
});

const unrestricted =
  'allowPrivilegeEscalation != false (container "main" must set securityContext.allowPrivilegeEscalation=false), ' +
  'unrestricted capabilities (container "main" must set securityContext.capabilities.drop=["ALL"]), ' +
  'runAsNonRoot != true (pod or container "main" must set securityContext.runAsNonRoot=true), ' +
  'seccompProfile (pod or container "main" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")';

describe('a namespace with a security standard', () => {
  it('refuses pods that violate it, and warns of workloads that would make them', async () => {
    const { ask, json } = await createFixture();
    await json('POST', '/api/v1/namespaces', labelled({ enforce: 'restricted' }));
    const refused = await json('POST', PODS, pod('a'));
    assert.equal(
      refused['message'],
      `pods "a" is forbidden: violates PodSecurity "restricted:latest": ${unrestricted}`,
    );
    const deployments = '/apis/apps/v1/namespaces/safe/deployments';
    const made = await ask('POST', deployments, deployment('a'));
    assert.equal(made.status, 201);
    assert.deepEqual(
      warningsIn(made.headers).map((text) => text.replaceAll('\\"', '"').replaceAll('\\', '')),
      [`would violate PodSecurity "restricted:latest": ${unrestricted}`],
    );
    const { spec } = pod('b') as { spec: { containers: JsonObject[] } };
    const securityContext = {
      allowPrivilegeEscalation: false,
      runAsNonRoot: true,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    };
    const containers = spec.containers.map((container) => ({ ...container, securityContext }));
    const good = await json('POST', PODS, pod('b', { spec: { containers } }));
    assert.equal(good['kind'], 'Pod', JSON.stringify(good));
  });

  it('lists the pods that its new standard would refuse, and refuses unknown standards', async () => {
    const { ask, json } = await createFixture();
    await json('POST', '/api/v1/namespaces', labelled({ enforce: 'privileged' }));
    const host = { ...(pod('a')['spec'] as JsonObject), hostNetwork: true };
    for (const name of ['b', 'a']) await json('POST', PODS, pod(name, { spec: host }));
    const path = '/api/v1/namespaces/safe';
    const stricter = await ask('PATCH', path, labelled({ enforce: 'baseline' }), merge);
    assert.deepEqual(
      warningsIn(stricter.headers).map((text) => text.replaceAll('\\"', '"')),
      [
        'existing pods in namespace "safe" violate the new PodSecurity enforce level "baseline:latest"',
        'a (and 1 other pod): host namespaces',
      ],
    );
    const wrong = await json('PATCH', path, labelled({ enforce: 'strict' }), merge);
    assert.equal(
      wrong['message'],
      'Namespace "safe" is invalid: metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "strict": must be one of privileged, baseline, restricted',
    );
  });
});

describe('the rules of a standard', () => {
  const cases: readonly (readonly [string, object, number, string])[] = [
    [
      'ways out of a container',
      {
        hostPID: true,
        volumes: [{ name: 'v', hostPath: { path: '/' } }],
        containers: [
          {
            name: 'a',
            ports: [{ containerPort: 1, hostPort: 80 }],
            securityContext: { privileged: true, capabilities: { add: ['NET_RAW', 'CHOWN'] } },
          },
          { name: 'b', securityContext: { seLinuxOptions: { type: 'spc_t', user: 'u' } } },
        ],
      },
      37,
      'non-default capabilities (container "a" must not include "NET_RAW" in securityContext.capabilities.add); ' +
        'host namespaces (hostPID=true); hostPath volumes (volume "v"); hostPort (container "a" uses hostPort 80); ' +
        'privileged (container "a" must not set securityContext.privileged=true); ' +
        'seLinuxOptions (container "b" set forbidden securityContext.seLinuxOptions: type "spc_t"; user may not be set)',
    ],
    [
      'settings of the kernel that are new',
      { containers: [], securityContext: { sysctls: [{ name: 'net.ipv4.tcp_rmem' }] } },
      31,
      'forbidden sysctls (net.ipv4.tcp_rmem)',
    ],
    [
      'nothing of those in the version that allows them',
      { containers: [], securityContext: { sysctls: [{ name: 'net.ipv4.tcp_rmem' }] } },
      32,
      '',
    ],
    [
      'probes of others, from the version on that knows them',
      { containers: [{ name: 'a', livenessProbe: { httpGet: { host: 'b', port: 1 } } }] },
      34,
      'probe or lifecycle host (container "a" uses probe or lifecycle host "b")',
    ],
  ];
  for (const [what, spec, version, wanted] of cases) {
    it(`find ${what}`, () => {
      const found = violationsOf(
        { level: 'baseline', version },
        checkedPod(undefined, spec as PodSpec),
      );
      assert.equal(found.map(({ reason, detail }) => `${reason} (${detail})`).join('; '), wanted);
    });
  }
});
