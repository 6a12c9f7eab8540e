// A StatefulSet that counts into its volume, and acknowledges each number in a file outside the cluster.

import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../until.ts';
import { temporaryDirectory } from './cluster.ts';
import { insist, type SmallZone } from './small-zone.ts';

export const COUNTED_CLAIM = 'data-db-0';

/** Each start continues after the last number in the volume. */
const manifest = (journal: string): string => `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: none
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          command:
            - sh
            - -c
            - |
              cd $SKEIN_ROOT/data; test -e bulk || head -c 8000000 /dev/urandom > bulk
              sum=$(md5sum < bulk | cut -c 1-32); n=$(tail -n 1 numbers)
              while sleep 0.05; do n=$((n + 1)); echo $n >> numbers; echo $n $NODE $sum >> ${journal}; done
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 20Mi } } }
`;

export interface CountingWriter {
  /** Waits for the next number, checks that nothing acknowledged was lost, and returns the writer's node. */
  readonly check: () => Promise<string>;
  readonly remove: () => void;
}

export async function startCountingWriter(zone: SmallZone, asked: string): Promise<CountingWriter> {
  const { path, remove } = temporaryDirectory();
  const journal = join(path, 'journal');
  writeFileSync(journal, '');
  // Pods may run as users of their own.
  for (const one of [path, journal]) chmodSync(one, 0o777);
  await insist(() => zone.skein(asked, ['apply', '-f', '-'], manifest(journal)));
  const lines = (): readonly string[][] =>
    readFileSync(journal, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => line.split(' '));
  const check = async (): Promise<string> => {
    const before = lines().length;
    await eventually(
      () => Promise.resolve(lines().length),
      (length) => length > before,
    ).catch(async () => {
      const commands = ['describe statefulset/db pod/db-0', 'logs db-0', 'get events'];
      const ran = await Promise.all(commands.map((one) => zone.skein(asked, one.split(' '))));
      assert.fail(
        `nothing is written after line ${before}:\n${ran.map(({ out, err }) => out + err).join('')}`,
      );
    });
    const all = lines();
    const repeated = all.findIndex(
      ([number], index) => index > 0 && Number(number) <= Number(all[index - 1]![0]),
    );
    assert.equal(
      repeated,
      -1,
      `a number was lost, or written twice: ${all.slice(repeated - 1, repeated + 1).join('; ')}`,
    );
    assert.equal(new Set(all.map(([, , sum]) => sum)).size, 1);
    return all.at(-1)![1]!;
  };
  return { check, remove };
}
