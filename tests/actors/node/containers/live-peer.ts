// A peer's containers actor in real time, with a real driver, over a store in memory.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { containersActor } from '../../../../actors/node/containers/containers-actor.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import { createNodeProber } from '../../../../actors/node/containers/pod/node-prober.ts';
import type { PodVolumes } from '../../../../actors/node/containers/volumes/pod-volumes.ts';
import type { PodFiles } from '../../../../actors/node/containers/manifest/pod-files.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Objects } from '../../../../actors/objects/objects.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import {
  createActorSystem,
  createImmediateDispatcher,
  createSystemClock,
  createSystemRandom,
  ok,
  type ActorSystem,
} from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { valueOf } from './driver-compliance.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

export interface LivePeer {
  readonly objects: Objects;
  /** The driver is open already. */
  readonly boot: (driver: ContainerDriver, files?: PodFiles, volumes?: PodVolumes) => void;
  /** Ends the peer, not its pods. */
  readonly halt: () => Promise<void>;
  readonly create: (pod: Pod) => Promise<void>;
  readonly change: (name: string, change: (pod: Pod) => void) => Promise<void>;
  readonly find: (name: string) => Stored<'Pod'> | undefined;
  /** Resolves at the first change of a pod after which it holds. */
  readonly when: (holds: () => boolean) => Promise<void>;
  readonly close: () => Promise<void>;
}

export function createLivePeer(): LivePeer {
  const store = createMemoryStore();
  const objects = createObjects(store);
  let system: ActorSystem | undefined;
  const find = (name: string): Stored<'Pod'> | undefined =>
    objects.view.get('Pod', 'default', name);
  const halt = async (): Promise<void> => {
    await system?.stop();
    system = undefined;
  };
  return {
    objects,
    find,
    halt,
    boot: (driver, files, volumes) => {
      const clock = createSystemClock();
      system = createActorSystem({
        peer: 'peer',
        clock,
        random: createSystemRandom(),
        log: createRingLogger(clock),
        dispatcher: createImmediateDispatcher(),
        onFailure: (path, error) => {
          throw new Error(`${path} failed`, { cause: error });
        },
      });
      system.spawn('containers', containersActor, {
        nodeName: 'node-a',
        hostIP: () => '127.70.3.1',
        memoryBytes: 16 * 1_024 ** 3,
        cpus: 2,
        driver: { ...driver, open: async () => ok(undefined) },
        prober: createNodeProber(driver),
        ...(files === undefined ? {} : { files }),
        ...(volumes === undefined ? {} : { volumes }),
        objects,
        store,
        reportServing: () => undefined,
      });
    },
    create: async (object) => {
      valueOf(await objects.write([{ type: 'create', kind: 'Pod', object }]));
    },
    change: async (name, change) => {
      // The peer writes its status in between: the change is made to what is there then.
      for (;;) {
        const object = structuredClone(find(name)) as Pod;
        change(object);
        const written = await objects.write([{ type: 'update', kind: 'Pod', object }]);
        if (written.ok) return;
        if (written.error.code !== 'conflict') throw written.error;
      }
    },
    when: (holds) =>
      new Promise((resolve) => {
        if (holds()) return resolve();
        const stop = objects.view.watch(['Pod', 'Event'], () => {
          if (!holds()) return;
          stop();
          resolve();
        });
      }),
    close: async () => {
      await halt();
      objects.close();
    },
  };
}
