import assert from 'node:assert/strict';
import { createSharedImages } from '../../../../actors/node/images/shared-images.ts';
import type { PullRequest } from '../../../../actors/node/images/pull-server.ts';
import type { RegistryLocation } from '../../../../actors/node/images/registry.ts';
import type {
  HeldImage,
  ImageStore,
  RegistryCredentials,
} from '../../../../actors/objects/images/image-store.ts';
import { createRegistryLocator } from '../../../../actors/node/images/registry-location.ts';
import type { RegistryHost } from '../../../../actors/objects/images/registry-host.ts';
import type { KnownImage } from '../../../../actors/objects/images/known-images.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { ErrorCode, Result } from '../../../../runtime/index.ts';
import { createTestClock } from '../../api/api-fixture.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;
const IMAGE = 'registry.test/team/app:1';
const SECRET = { username: 'reader', password: 'secret', source: 'uid/7' };
const held: HeldImage = { id: 'id', tags: [IMAGE], digests: [], sizeBytes: 1, isPinned: false };

const refusal = (code: ErrorCode): Result<never> => failed(new SkeinError(code, `it is ${code}`));

interface World {
  /** What the registry says to a pod with the secret, and to one without. */
  readonly registry: (hasSecret: boolean) => Result<string>;
  readonly known?: KnownImage;
  readonly whenAway?: 'known' | 'none';
  readonly fromPeers?: Result<HeldImage>;
  readonly here?: HeldImage;
  /** The registry for which the engine has a configuration of its own. */
  readonly overridden?: string;
  /** The servers of that configuration, if the peer can use them. */
  readonly hosts?: readonly RegistryHost[];
  /** Whether the engine sends its pulls from this peer elsewhere. */
  readonly isPeerIgnored?: boolean;
  /** What the zone shows for pods without a Secret. */
  readonly lent?: RegistryCredentials;
  /** Whether peers have the loaded image only after it was copied from another zone. */
  readonly isInOtherZone?: boolean;
}

/** An engine that reaches no registry by itself, beside peers that have everything. */
function worldOf(world: World) {
  const { registry, known, lent, whenAway = 'known', fromPeers = ok(held), here = held } = world;
  const clock = createTestClock();
  const pulls: PullRequest[] = [];
  const remembered: unknown[] = [];
  const forgotten: string[] = [];
  const problems: unknown[] = [];
  const settings = () => ({ mirrors: {}, whenAway });
  let isInZone = world.isInOtherZone !== true;
  const pull: ImageStore['pull'] = async (image) =>
    image === 'from peers' && isInZone ? fromPeers : refusal('unavailable');
  const engine: ImageStore = {
    find: async () => ok(here),
    pull,
    overridesRegistry: async (name) => name === world.overridden,
    registryHosts: async () => world.hosts,
    list: async () => ok([]),
    remove: async () => ok(undefined),
    usage: async () => ok({ path: '/', usedBytes: 0 }),
    content: {
      open: async () => refusal('not-found'),
      add: async () => ok(undefined),
      rename: async () => ok(undefined),
      forget: async (digest) => void forgotten.push(digest),
    },
  };
  const images = createSharedImages({
    engine,
    locate: createRegistryLocator(engine, settings, () => undefined),
    report: (problem) => void problems.push(problem),
    server: {
      address: '127.0.0.1:7478',
      complete: async () => ok(undefined),
      open: (desired) => {
        pulls.push(desired);
        return {
          name: 'from peers',
          credentials: SECRET,
          close: () => [],
          wasAsked: () => world.isPeerIgnored !== true,
          failure: () => undefined,
        };
      },
      close: () => undefined,
    },
    registries: {
      resolve: async ({ credentials }: RegistryLocation) => registry(credentials !== undefined),
      open: async () => refusal('unavailable'),
    },
    settings,
    hasOthers: () => true,
    lent: () => lent,
    loaded: (image) => (image.endsWith('brought:1') ? { digest: DIGEST } : undefined),
    copyFromZone: async () => {
      isInZone = true;
      return world.isInOtherZone === true;
    },
    known: () => known,
    remember: (...words) => void remembered.push(words.filter((one) => one !== undefined)),
    clock,
    log: createRingLogger(clock),
  });
  return { images, pulls, remembered, forgotten, problems };
}

const away = (): Result<string> => refusal('unavailable');

describe('a machine that configures its own source for a registry', () => {
  it('neither asks the registry nor uses or changes what the zone remembers', async () => {
    const here = { ...held, digests: [`registry.test/team/app@${DIGEST}`] };
    for (const known of [{}, { known: { digest: DIGEST, openTo: [''] } }]) {
      const registry = (): never => assert.fail('the registry was asked');
      const world = worldOf({ registry, here, overridden: 'registry.test', ...known });
      await world.images.find(IMAGE);
      assert.deepEqual(await world.images.pull(IMAGE, undefined), refusal('unavailable'));
      assert.deepEqual([world.pulls, world.remembered], [[], []]);
    }
  });

  it('shares images if the peer can ask that source, and records their tags separately', async () => {
    const vias = new Set<unknown>();
    for (const url of ['https://a.test/v2', 'https://a.test/v2', 'https://b.test/v2']) {
      const world = worldOf({
        registry: () => ok(DIGEST),
        overridden: 'registry.test',
        hosts: [{ url }],
      });
      assert.ok((await world.images.pull(IMAGE, undefined)).ok);
      assert.deepEqual(world.pulls[0]!.location.engineHosts, [{ url }]);
      vias.add((world.remembered[0] as unknown[])[3]);
    }
    assert.ok(vias.size === 2 && !vias.has(undefined));
  });

  it('is reported if its engine never asks the peer, without the advice to load the image again', async () => {
    const world = worldOf({ registry: away, fromPeers: refusal('not-found'), isPeerIgnored: true });
    const pulled = await world.images.pull('brought:1', undefined);
    assert.match(
      pulled.ok ? '' : pulled.error.message,
      /from a file, but the container engine did not/,
    );
    assert.match(String(world.problems), /did not pull from this peer at 127.0.0.1:7478/);
  });

  it('still shares the images of other registries', async () => {
    const world = worldOf({ registry: () => ok(DIGEST), overridden: 'docker.io' });
    assert.ok((await world.images.pull(IMAGE, undefined)).ok);
    assert.equal(world.pulls.length, 1);
  });
});

describe('an image from other peers', () => {
  it('is for pods that the registry authorises, and the zone records with which Secret', async () => {
    const world = worldOf({ registry: (has) => (has ? ok(DIGEST) : refusal('unauthorized')) });
    assert.ok((await world.images.pull(IMAGE, SECRET)).ok);
    assert.deepEqual(world.remembered, [[IMAGE, DIGEST, ['uid/7']]]);
    const refused = await world.images.pull(IMAGE, undefined);
    assert.ok(!refused.ok);
    assert.equal(world.pulls.length, 1);
  });

  it('is for all pods if the zone shares its Secret, also while the registry is unreachable', async () => {
    const letsIn = (has: boolean) => (has ? ok(DIGEST) : refusal('unauthorized'));
    const here = worldOf({ registry: letsIn, lent: SECRET });
    assert.ok((await here.images.pull(IMAGE, undefined)).ok);
    const known = { digest: DIGEST, openTo: ['uid/7'] };
    const later = worldOf({ registry: away, lent: SECRET, known });
    assert.ok((await later.images.pull(IMAGE, undefined)).ok);
  });

  it('is for all pods if the registry needs no credentials', async () => {
    const world = worldOf({ registry: () => ok(DIGEST) });
    assert.ok((await world.images.pull(IMAGE, SECRET)).ok);
    assert.deepEqual(world.remembered, [[IMAGE, DIGEST, [undefined]]]);
  });

  it('has the same access rules while the registry is unreachable', async () => {
    const known = { digest: DIGEST, openTo: ['uid/7'] };
    const world = worldOf({ registry: away, known });
    const given = await world.images.pull(IMAGE, SECRET);
    assert.match(given.ok ? (given.value.warning ?? '') : '', /may be outdated/);
    for (const shown of [undefined, { ...SECRET, source: 'uid/8' }, { ...SECRET, source: 'x/7' }]) {
      assert.ok(!(await world.images.pull(IMAGE, shown)).ok);
    }
    assert.equal(world.pulls.length, 1);
  });

  it('is for all pods if it was loaded from a file, and no registry is asked', async () => {
    const world = worldOf({ registry: () => assert.fail('nobody asks') });
    // Podman names what it has built after localhost.
    for (const name of ['brought:1', 'localhost/brought:1']) {
      assert.ok((await world.images.pull(name, undefined, true)).ok, name);
    }
    assert.deepEqual(world.remembered, []);
  });

  it('is copied first if it was loaded in another zone, and has not arrived yet', async () => {
    const { images } = worldOf({ registry: away, isInOtherZone: true });
    assert.deepEqual(await images.pull('brought:1', undefined), ok(held));
  });

  it('is refused while no peer has the loaded image: a registry may have another by that name', async () => {
    let asked = 0;
    const registry = () => {
      asked += 1;
      return ok(DIGEST);
    };
    const here = { ...held, digests: [`registry.test/old@sha256:${'b'.repeat(64)}`] };
    const world = worldOf({ registry, fromPeers: refusal('not-found'), here });
    const given = await world.images.pull('brought:1', undefined);
    assert.match(given.ok ? '' : given.error.message, /brought:1 was loaded .* load it again/);
    await world.images.find('brought:1');
    assert.equal(asked, 0);
  });

  it('is refused to pods that want the newest, if the zone is configured so', async () => {
    const known = { digest: DIGEST, openTo: [''] };
    const world = worldOf({ registry: away, known, whenAway: 'none' });
    assert.ok(!(await world.images.pull(IMAGE, undefined, true)).ok);
    assert.ok((await world.images.pull(IMAGE, undefined, false)).ok);
  });

  it('is for pods that a mirror serves, although it lacked another image and the registry is unreachable', async () => {
    const lacked = new SkeinError('unavailable', 'no answer', { isAnswered: true });
    const answers: Result<string>[] = [failed(lacked), ok(DIGEST)];
    const world = worldOf({ registry: () => answers.shift() ?? away() });
    assert.ok(!(await world.images.pull('registry.test/lacked:1', undefined)).ok);
    assert.ok((await world.images.pull(IMAGE, undefined)).ok);
  });

  it('is pulled once for all pods that start together', async () => {
    const world = worldOf({ registry: () => ok(DIGEST) });
    const pull = () => world.images.pull(IMAGE, undefined);
    const all = await Promise.all([pull(), pull(), pull()]);
    assert.ok(all.every((one) => one.ok));
    assert.equal(world.pulls.length, 1);
  });

  it('is not used if the name means another registry on each machine', async () => {
    const world = worldOf({ registry: () => ok(DIGEST) });
    for (const name of ['localhost/app:1', '127.0.0.1:5000/app:1']) {
      assert.ok(!(await world.images.pull(name, undefined)).ok);
    }
    assert.deepEqual(world.pulls, []);
  });
});

describe('a pull at which the peer and the engine fail', () => {
  it("has the registry's answer, or else both causes", async () => {
    const errorOf = async (code: ErrorCode): Promise<string> => {
      const registry = () => failed(new SkeinError(code, 'from the registry'));
      const pulled = await worldOf({ registry }).images.pull(IMAGE, undefined);
      return pulled.ok ? '' : pulled.error.message.replace(`image ${IMAGE}: `, '');
    };
    assert.equal(await errorOf('not-found'), 'not found: from the registry');
    assert.equal(await errorOf('unauthorized'), 'access denied: from the registry');
    assert.equal(
      await errorOf('unavailable'),
      'from the registry; the container engine: it is unavailable',
    );
  });
});

describe('an engine that has cached corrupt bytes', () => {
  it('is told to discard them after each attempt, including the last', async () => {
    const layer = `sha256:${'d'.repeat(64)}`;
    const message = `image ${IMAGE}: failed to copy: failed commit on ref "layer-${layer}": unexpected commit digest ${DIGEST}, expected ${layer}: failed precondition`;
    const fromPeers = failed(new SkeinError('unavailable', message));
    const world = worldOf({ registry: () => ok(DIGEST), fromPeers });
    assert.ok(!(await world.images.pull(IMAGE, undefined)).ok);
    assert.deepEqual(world.forgotten, [layer, layer, layer]);
  });
});

describe('an image that is here already', () => {
  it('is asked for at its registry only if it came from one', async () => {
    let asked = 0;
    const registry = () => {
      asked += 1;
      return ok(DIGEST);
    };
    await worldOf({ registry }).images.find('built-here:1');
    await new Promise(setImmediate);
    assert.equal(asked, 0);
    const digests = [`registry.test/team/app@${DIGEST}`];
    await worldOf({ registry, here: { ...held, digests } }).images.find(IMAGE);
    await new Promise(setImmediate);
    assert.equal(asked, 1);
  });
});
