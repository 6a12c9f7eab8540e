// Three peers of the previous release are replaced by this build and back, one by one, while clients write and read.

import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { sealedWith } from '../../actors/objects/store/sealing/secret-cipher.ts';
import { SECRETS_END, SECRETS_PREFIX } from '../../actors/objects/store/sealing/sealing-store.ts';
import type { ApiList, ApiObject } from '../../cli/client/watch.ts';
import { nodeDisk, surveyLog } from '../../consensus/index.ts';
import { HANG_MS } from '../timeouts.ts';
import { PROGRAM } from '../program.ts';
import { isReady, PODS_PATH } from './cluster.ts';
import { releasedProgram } from './released-build.ts';
import { createSmallZone, fullPeerSettings, insist, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';
import type { PeerStatus } from '../../actors/index.ts';

const NAMES = ['ada', 'bob', 'eve'] as const;
/** Between an answer and the next request. */
const REST_MS = 100;
const MAPS_PATH = '/api/v1/namespaces/default/configmaps';
const SECRETS_PATH = '/api/v1/namespaces/default/secrets';

/** A web server on each node that stays where it is, however long its peer is away. */
const WEB = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      tolerations: [{ operator: Exists, effect: NoExecute }]
      containers:
        - name: web
          image: web
          command: [node, -e]
          args:
            - |
              require('node:http')
                .createServer((_, response) => response.end('here'))
                .listen(Number(process.env.SKEIN_PORT_HTTP), process.env.SKEIN_POD_IP, () => console.log('listening'));
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 8080, targetPort: http }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: crew }
spec:
  replicas: 1
  selector: { matchLabels: { app: crew } }
  template:
    metadata: { labels: { app: crew } }
    spec:
      tolerations: [{ operator: Exists, effect: NoExecute }]
      containers: [{ name: main, image: none, command: [sleep, "10000"] }]
`;

const secretOf = (name: string): string =>
  `{apiVersion: v1, kind: Secret, metadata: {name: ${name}}, stringData: {code: code-of-${name}}}`;

const listed = async (zone: SmallZone, path: string): Promise<readonly ApiObject[]> =>
  (await zone.at('ada').json<ApiList>({ path })).items;

const podsOf = (zone: SmallZone, app: string): Promise<readonly ApiObject[]> =>
  listed(zone, `${PODS_PATH}?labelSelector=app%3D${app}`);

const nameOf = ({ metadata }: ApiObject): string => metadata?.name ?? '';

/** Runs `once` in a loop until stopped. Waiting for the next success also reports failures. */
function steadily(once: (turn: number) => Promise<void>): {
  readonly next: () => Promise<void>;
  readonly stop: () => Promise<void>;
} {
  let isOver = false;
  let done = 0;
  const work = (async () => {
    for (; !isOver; done++) {
      await once(done);
      await delay(REST_MS);
    }
  })();
  const next = async (): Promise<void> => {
    // The request in flight may have begun earlier, and the readers take turns.
    const enough = done + 1 + NAMES.length;
    await Promise.race([
      work,
      eventually(
        () => Promise.resolve(done),
        (now) => now >= enough,
      ),
    ]);
  };
  return {
    next,
    stop: async () => {
      isOver = true;
      await work;
    },
  };
}

/** Tries one peer after the other until one does it, as clients with several addresses do. */
async function atAnyPeer(act: (name: string) => Promise<unknown>): Promise<void> {
  const untilMs = performance.now() + HANG_MS;
  for (let turn = 0; ; turn++) {
    try {
      await act(NAMES[turn % NAMES.length]!);
      return;
    } catch (error) {
      // Only a peer that is down, or a change of leader, justifies a retry.
      assert.doesNotMatch(String(error), /forbidden|not a member|(update|upgrade) all peers/i);
      if (performance.now() > untilMs) throw error;
    }
  }
}

/** Writes all the time, and fails when a write is refused for too long. */
function writeSteadily(zone: SmallZone) {
  const written: string[] = [];
  const { next, stop } = steadily(async (turn) => {
    const name = `written-${turn}`;
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } };
    await atAnyPeer((peer) =>
      zone
        .at(peer)
        .json({ method: 'POST', path: MAPS_PATH, body })
        .catch((error: Error) => {
          // The answer to an earlier attempt was lost.
          if (!/already exists/.test(error.message)) throw error;
        }),
    );
    written.push(name);
  });
  return { next, stop, written: written as readonly string[] };
}

/** One new connection from the address `from`. */
const read = (from: string, front: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const options = { agent: false, localAddress: from, timeout: HANG_MS };
    const request = get(`http://${front}:8080/`, options, (response) => {
      response.once('error', reject).once('data', (chunk) => resolve(String(chunk)));
    });
    request.once('timeout', () => request.destroy(new Error('no answer')));
    request.once('error', reject);
  });

/**
 * Clients on all machines take turns to reach the Service through the other machines only, and try the next if one
 * fails.
 */
const readSteadily = (addresses: readonly string[]) =>
  steadily(async (turn) => {
    const from = addresses[turn % addresses.length]!;
    const others = addresses.filter((address) => address !== from);
    const errors: string[] = [];
    for (const front of [...others, ...others]) {
      const answer = await read(from, front).catch((error: Error) => error);
      if (answer === 'here') return;
      errors.push(`${front}: ${String(answer)}`);
    }
    assert.fail(`no endpoint answers at ${from}: ${errors.join('; ')}`);
  });

/** The Secrets in the log of a peer that runs, by name: true for those that are sealed. */
async function sealedAt(zone: SmallZone, name: string): Promise<Readonly<Record<string, boolean>>> {
  const copy = join(zone.directoryOf(name), 'log.copy');
  try {
    // The copy is not in use, so it gets no lock files.
    const filter = (file: string): boolean => !basename(file).startsWith('lock.');
    cpSync(join(zone.directoryOf(name), 'log'), copy, { recursive: true, filter });
    const { view } = await surveyLog(nodeDisk(), copy);
    const { kvs } = view.range(SECRETS_PREFIX, SECRETS_END);
    return Object.fromEntries(
      kvs.map(({ key, value }) => [basename(key), sealedWith(value) !== undefined]),
    );
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

/** Takes a zone of this build to the newest format level, which locks the program `old` out. */
async function raiseFormatLevel(
  zone: SmallZone,
  old: string,
  served: () => Promise<unknown>,
): Promise<void> {
  await eventually(
    () => zone.skein('ada', ['upgrade']),
    ({ out }) => /at format level 5 and can be raised to 6[^]*Next: skein upgrade finish/.test(out),
  );
  await insist(() => zone.skein('ada', ['upgrade', 'finish']));
  await served();
  await insist(() => zone.skein('ada', ['apply', '-f', '-'], secretOf('new')));
  // All peers have the same log.
  await eventually(
    () => sealedAt(zone, 'eve'),
    (all) => all['old'] === true && all['new'] === true,
  );
  for (const name of NAMES) {
    for (const secret of ['old', 'new']) {
      const path = `${SECRETS_PATH}/${secret}`;
      await eventually(
        () => zone.at(name).json<{ data: { code: string } }>({ path }),
        ({ data }) => Buffer.from(data.code, 'base64').toString() === `code-of-${secret}`,
      );
    }
  }

  await zone.stop('eve');
  zone.install('eve', old);
  await zone.start('eve').catch(() => undefined);
  await zone.exited('eve');
  assert.match(
    zone.logOf('eve'),
    /run the newest program of the zone on this peer|upgrade this peer to the newest version/,
  );
  zone.install('eve', PROGRAM);
  await zone.start('eve');
  zone.install('fay', old);
  await assert.rejects(
    zone.start('fay'),
    /too old for this cluster: .* install the version that its peers run/,
  );
}

const isLight = ({ role, leader }: PeerStatus['status']): boolean =>
  role === 'light' && leader !== undefined;

/** Resolves with the name of a peer that has given up the Raft log that its earlier release began, and follows a full peer. */
async function makeLightPeer(zone: SmallZone): Promise<string> {
  await insist(() => zone.skein('ada', ['create', '-f', '-'], fullPeerSettings(2)));
  const index = await eventually(
    async () => (await Promise.all(NAMES.map(zone.status))).findIndex(isLight),
    (found) => found >= 0,
  );
  return NAMES[index]!;
}

async function upgradeBackAndThrough(): Promise<void> {
  const old = await releasedProgram('0.5.0');
  const zone = createSmallZone();
  let writer!: ReturnType<typeof writeSteadily>;
  let reader!: ReturnType<typeof readSteadily>;
  let crew = 1;
  /** Where the Service is reached, in the order of the names. */
  let addresses: readonly string[] = [];
  const skein = (words: readonly string[], input?: string) =>
    insist(() => zone.skein('ada', words, input));
  const replace = async (name: string, program: string): Promise<void> => {
    await zone.stop(name);
    await Promise.all([writer.next(), reader.next()]);
    zone.install(name, program);
    await zone.start(name);
    // The next peer may only stop once this one serves again.
    const front = addresses[NAMES.findIndex((one) => one === name)]!;
    const from = addresses.find((address) => address !== front)!;
    await eventually(
      () => read(from, front),
      (answer) => answer === 'here',
    );
    await Promise.all([writer.next(), reader.next()]);
  };
  /**
   * The only peer with a different version leads, and the others hold all duties, which they took while it was down.
   */
  const scaleUnder = async (leader: string): Promise<void> => {
    const others = NAMES.filter((name) => name !== leader);
    await skein(['cordon', ...others]);
    await eventually(
      () => zone.leader('ada'),
      (now) => now === leader,
    );
    crew += 1;
    await skein(['scale', 'deployment/crew', `--replicas=${crew}`]);
    await eventually(
      () => podsOf(zone, 'crew'),
      (all) => all.length === crew && all.every(isReady),
    );
    await skein(['uncordon', ...others]);
  };
  /**
   * Replaces the leader first or last. `meanwhile` runs once the first peer has a different version than the others.
   */
  const replaceAll = async (
    program: string,
    isLeaderFirst: boolean,
    meanwhile?: (first: string) => Promise<void>,
  ): Promise<void> => {
    const leader = await zone.leader('ada');
    const others = NAMES.filter((name) => name !== leader);
    const [first, ...rest] = isLeaderFirst ? [leader, ...others] : [...others, leader];
    await replace(first, program);
    await meanwhile?.(first);
    for (const name of rest) await replace(name, program);
  };
  try {
    for (const name of NAMES) {
      zone.install(name, old);
      await zone.start(name);
    }
    await skein(['apply', '-f', '-'], `${WEB}---\n${secretOf('old')}`);
    const pods = await eventually(
      () => podsOf(zone, 'web'),
      (all) => all.length === 3 && all.every(isReady),
    );
    // Without a probe, a pod is ready before its server listens.
    for (const pod of pods)
      await eventually(
        () => zone.skein('ada', ['logs', nameOf(pod)]),
        ({ out }) => out.includes('listening'),
      );
    addresses = await Promise.all(
      NAMES.map(async (name) => (await zone.status(name)).nodeAddress!),
    );
    writer = writeSteadily(zone);
    reader = readSteadily(addresses);

    await replaceAll(PROGRAM, true, async (first) => {
      await scaleUnder(first);
      const { err } = await zone.skein(first, ['logs', '--all', '--since', '1h']);
      assert.doesNotMatch(err, /did not respond/);
    });
    await replaceAll(old, false, scaleUnder);
    await replaceAll(PROGRAM, false);
    await raiseFormatLevel(zone, old, () => Promise.all([writer.next(), reader.next()]));
    await makeLightPeer(zone);
    await Promise.all([writer.next(), reader.next()]);
    await Promise.all([writer.stop(), reader.stop()]);

    const kept = new Set((await listed(zone, MAPS_PATH)).map(nameOf));
    assert.deepEqual(
      writer.written.filter((name) => !kept.has(name)),
      [],
    );
    const uid = ({ metadata }: ApiObject): string => metadata?.uid ?? '';
    const now = await podsOf(zone, 'web');
    assert.deepEqual(now.map(uid).sort(), pods.map(uid).sort());
    assert.ok(now.every(hasNeverRestarted), JSON.stringify(now.map(({ status }) => status)));
  } catch (error) {
    // The pods can only be deleted through running peers.
    for (const name of NAMES) console.error(`${name}: ${zone.logOf(name).slice(-2_000)}`);
    for (const name of zone.stopped()) await zone.start(name);
    throw error;
  } finally {
    await Promise.allSettled([writer?.stop(), reader?.stop()]);
    await skein(['delete', 'deployment/web', 'deployment/crew', '--ignore-not-found']);
    await eventually(
      () => listed(zone, PODS_PATH),
      (all) => all.length === 0,
    );
    await zone.end();
  }
}

describe('an upgrade', function () {
  // Ten peers are replaced, one after the other.
  this.timeout(25 * 60_000);

  it(
    'from 0.5.0 goes one by one, back and finally through, and nobody notices',
    upgradeBackAndThrough,
  );
});

const hasNeverRestarted = ({ status }: ApiObject): boolean =>
  ((status?.['containerStatuses'] ?? []) as readonly { restartCount: number }[]).every(
    ({ restartCount }) => restartCount === 0,
  );
