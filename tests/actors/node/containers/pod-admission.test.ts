// Which pods a node admits: those with an allocation from a scheduler, and those that fit its free capacity.

import assert from 'node:assert/strict';
import { refusalOf } from '../../../../actors/node/containers/pod-admission.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const podOf = (name: string, cpu: string, hostPort = 0, hostIP = ''): Stored<'Pod'> =>
  asStored({
    metadata: { name, uid: name },
    spec: {
      containers: [
        {
          name: 'main',
          resources: { requests: { cpu } },
          ports: [{ containerPort: 80, hostPort, hostIP }],
        },
      ],
    },
  });

const node = asStored({ status: { allocatable: { cpu: '2', memory: '1Gi', pods: '2' } } });

describe('a node', () => {
  const reasonFor = (
    pod: Stored<'Pod'>,
    others: readonly Stored<'Pod'>[],
    isPromised = false,
  ): string | undefined => refusalOf({ pod, others: () => others, node, isPromised })?.reason;

  it('rejects a pod that names it in nodeName and does not fit', () => {
    const other = podOf('other', '1500m');
    assert.equal(reasonFor(podOf('a', '500m'), [other]), undefined);
    assert.equal(reasonFor(podOf('a', '501m'), [other]), 'OutOfcpu');
    assert.equal(reasonFor(podOf('a', '0'), [other, podOf('b', '0')]), 'OutOfpods');
    assert.equal(reasonFor(podOf('a', '501m'), [other], true), undefined);
  });

  it('readmits a pod that has started there, although less is allocatable now', () => {
    const started = { ...podOf('a', '501m'), status: { startTime: '2026-01-01T00:00:00Z' } };
    assert.equal(reasonFor(started, [podOf('other', '1500m')]), undefined);
  });

  it('rejects a pod for Windows', () => {
    const podFor = (name: string): Stored<'Pod'> =>
      asStored({ spec: { containers: [], os: { name } } });
    assert.equal(reasonFor(podFor('windows'), [], true), 'PodOSNotSupported');
    assert.equal(reasonFor(podFor('linux'), [], true), undefined);
  });

  it('rejects any pod whose host port is in use, on that address or on all', () => {
    const taken = podOf('other', '0', 8080, '10.0.0.1');
    for (const [hostIP, reason] of [
      ['10.0.0.1', 'NodePorts'],
      ['', 'NodePorts'],
      ['0.0.0.0', 'NodePorts'],
      ['10.0.0.2', undefined],
    ] as const) {
      assert.equal(reasonFor(podOf('a', '0', 8080, hostIP), [taken], true), reason, hostIP);
    }
    assert.equal(reasonFor(podOf('a', '0', 80), [taken]), undefined);
  });
});
