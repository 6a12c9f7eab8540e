// The dashboard's list of changes in the last hour.

import { deepEqual } from 'node:assert/strict';
import { changesOf, didText, whoText } from '../../../cli/dashboard/changes.ts';
import type { Node } from '../../../cli/dashboard/objects.ts';
import { workloadsOf } from '../../../cli/dashboard/workloads.ts';

const NOW_MS = Date.parse('2026-11-22T12:00:00Z');
const ago = (minutes: number): string => new Date(NOW_MS - minutes * 60_000).toISOString();

const node = (name: string, made: number, turned: number, status = 'True'): Node => ({
  metadata: { name, creationTimestamp: ago(made) },
  status: { conditions: [{ type: 'Ready', status, lastTransitionTime: ago(turned) }] },
});

describe('the changes of the last hour', () => {
  it('are grouped by time, the newest first, without older ones', () => {
    const metadata = { namespace: 'default', creationTimestamp: ago(30) };
    const deployments = ['web', 'cart'].map((name) => ({ metadata: { ...metadata, name } }));
    const workloads = workloadsOf(
      { pods: [], controllers: { Deployment: deployments } },
      () => 'well',
    );
    const nodes = [
      node('old', 600, 600),
      node('new', 20, 20),
      node('lost', 600, 5, 'Unknown'),
      node('back', 600, 10),
    ];
    const changes = changesOf({ workloads, nodes, peers: [], events: [] }, NOW_MS);
    deepEqual(
      changes.map((change) => `${whoText(change)} ${didText(change)}`),
      ['lost became unavailable', 'back became ready', 'new joined', 'cart and web were created'],
    );
  });
});
