// What the dashboard shows about a workload from its Events.

import { deepEqual } from 'node:assert/strict';
import { eventsAbout } from '../../../cli/dashboard/events.ts';
import type { ClusterEvent, Pod } from '../../../cli/dashboard/objects.ts';
import { workloadsOf } from '../../../cli/dashboard/workloads.ts';

const ownerReferences = [{ kind: 'StatefulSet', name: 'web', uid: '', controller: true }];

describe('the events of a workload', () => {
  it('are those of its pods and their owners, the newest first, without duplicates', () => {
    const pod = (name: string): Pod => ({
      metadata: {
        name,
        namespace: 'shop',
        ownerReferences,
      },
    });
    const pods = [pod('web-0'), pod('web-1')];
    const [web] = workloadsOf({ pods, controllers: {} }, () => 'well');
    const event = (second: number, kind: string, name: string, reason: string): ClusterEvent => ({
      reason,
      message: 'said',
      lastTimestamp: `2026-11-22T12:00:0${second}Z`,
      involvedObject: { kind, name, namespace: 'shop' },
    });
    const events = [
      event(1, 'StatefulSet', 'web', 'Created'),
      event(2, 'Pod', 'web-0', 'Started'),
      event(3, 'Pod', 'web-1', 'Started'),
      event(4, 'Pod', 'cart-0', 'Started'),
    ];
    deepEqual(
      eventsAbout(web!, events).map(({ reason, count, time }) => [reason, count, time.slice(-3)]),
      [
        ['Started', 2, '03Z'],
        ['Created', 1, '01Z'],
      ],
    );
  });

  it('are reworded so that the same step of several pods is one line, without routine steps', () => {
    const pods = ['a', 'b'].map((name) => ({
      metadata: { name, namespace: 'shop', ownerReferences },
    }));
    const [web] = workloadsOf({ pods, controllers: {} }, () => 'well');
    const events = pods.flatMap(({ metadata: { name } }) =>
      [
        `Successfully pulled image "web:1" in 1.${name}s`,
        'Pulling image "web:1"',
        'Created container: main',
        `Marking for deletion Pod shop/${name}: it may not stay on node peer-1`,
      ].map((message) => ({
        reason: message.replace('Successfully p', 'P').split(' ')[0]!,
        message,
        involvedObject: { kind: 'Pod', name, namespace: 'shop' },
      })),
    );
    const shown = eventsAbout(web!, events).map(
      ({ message, pods: of }) => `${message}: ${of.length}`,
    );
    deepEqual(shown.sort(), ['Evicted from peer-1: 2', 'Pulled `web:1`: 2']);
  });
});
