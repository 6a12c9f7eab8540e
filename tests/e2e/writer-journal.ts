// A file to which a StatefulSet's pod writes heartbeats, under any container driver, and the checks on that file.

import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { sinceBootMs } from '../../actors/node/containers/keeper/deadline.ts';
import { temporaryDirectory } from './cluster.ts';
import type { SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

interface Line {
  readonly node: string;
  readonly token: number;
  /** Since the machine started: all nodes of a test are on one. */
  readonly atMs: number;
}

export interface WriterBook {
  /** Its directory, for pods that have to mount it. */
  readonly directory: string;
  /** Makes the StatefulSet `db`, whose one pod writes; `spec` says what else its pod needs. */
  readonly open: (
    zone: SmallZone,
    asked: string,
    image: string,
    spec?: Partial<PodSpec>,
  ) => Promise<void>;
  /**
   * Fails the writer's node with `lose`, and waits until a successor writes. Fails if the old writer did not outlive
   * the loss, or wrote again after its successor. Resolves with the milliseconds from the loss to the successor's first
   * write.
   */
  readonly judgeLoss: (node: string, lose: () => Promise<unknown>) => Promise<number>;
  readonly remove: () => void;
}

export function createWriterBook(): WriterBook {
  const place = temporaryDirectory();
  const book = join(place.path, 'book');
  // Pods may run as users of their own.
  chmodSync(place.path, 0o777);
  writeFileSync(book, '');
  chmodSync(book, 0o666);
  const lines = (): readonly Line[] =>
    readFileSync(book, 'utf8')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => {
        const [node = '', token, seconds] = line.split(' ');
        return { node, token: Number(token), atMs: Number(seconds) * 1_000 };
      });
  const lastLine = (holds: (last: Line | undefined) => boolean) =>
    eventually(() => Promise.resolve(lines().at(-1)), holds);

  return {
    directory: place.path,
    open: async (zone, asked, image, spec = {}) => {
      const script = `while :; do read up _ < /proc/uptime; echo "$NODE $SKEIN_FENCING_TOKEN $up" >> ${book}; sleep 0.02; done`;
      const container = {
        name: 'main',
        image,
        command: ['sh', '-c', script],
        env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
        volumeMounts: (spec.volumes ?? []).map(({ name }) => ({ name, mountPath: place.path })),
      };
      const labels = { app: 'db' };
      const template = { metadata: { labels }, spec: { ...spec, containers: [container] } };
      await zone.at(asked).json({
        method: 'POST',
        path: '/apis/apps/v1/namespaces/default/statefulsets',
        body: {
          apiVersion: 'apps/v1',
          kind: 'StatefulSet',
          metadata: { name: 'db' },
          spec: { serviceName: 'db', selector: { matchLabels: labels }, template },
        },
      });
    },
    judgeLoss: async (node, lose) => {
      await lastLine((last) => last?.node === node);
      const lostAtMs = sinceBootMs();
      await lose();
      const goneAtMs = sinceBootMs();
      await lastLine((last) => last!.node !== node);
      const all = lines();
      const last = all.findLast((line) => line.node === node)!;
      const first = all.at(all.indexOf(last) + 1)!;
      assert.ok(last.atMs > goneAtMs, 'it did not outlive its peer');
      // Lines stand in the order in which they were written, and each successor has a higher token.
      const early = all.findIndex(({ token }, i) => i > 0 && token < all[i - 1]!.token);
      assert.equal(
        early,
        -1,
        `two lived at once: ${JSON.stringify(all.slice(early - 1, early + 1))}`,
      );
      assert.ok(first.token > last.token && last.token > 0, `${last.token}, then ${first.token}`);
      return first.atMs - lostAtMs;
    },
    remove: place.remove,
  };
}
