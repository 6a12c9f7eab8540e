// Which images a deployment pulls, and which volumes it prepares, before it touches a service.

import assert from 'node:assert/strict';
import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { folderOwner } from '../../../cli/compose/deploy/folder-owner.ts';
import { helperOutcomeOf } from '../../../cli/compose/deploy/helper-pod.ts';
import { plannedPulls } from '../../../cli/compose/deploy/image-pulls.ts';
import type { Plan } from '../../../cli/compose/deploy/plan.ts';
import type { ProjectObjects } from '../../../cli/compose/deploy/project-objects.ts';
import { volumeGroups, volumeSteps } from '../../../cli/compose/deploy/volume-content.ts';
import type { Application } from '../../../cli/compose/translate/context.ts';
import { SERVICE_LABEL } from '../../../cli/compose/translate/names.ts';
import { idOf, manifestsOf } from '../../../cli/compose/translate/translate.ts';
import { translate } from './translation.ts';

const appOf = (services: object): Application =>
  translate(
    JSON.stringify({
      services,
      volumes: { db: {}, uploads: {}, cache: {}, given: { external: true } },
    }),
  );

/** The plan after `before` was deployed. */
const planAfter = (before?: Application): Plan => ({
  outcomes: new Map(),
  live: new Map((before ? manifestsOf(before) : []).map((object) => [idOf(object), object])),
  obsolete: [],
  retainedClaims: [],
});

const podOf = (service: string, nodeName: string): Pod => ({
  metadata: { labels: { [SERVICE_LABEL]: service } },
  spec: { nodeName, containers: [] },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});

describe('the images of a deployment', () => {
  const versions = (db: number, web: number): Application =>
    appOf({ db: { image: `db:${db}`, volumes: ['db:/data'] }, web: { image: `web:${web}` } });
  const pulls = (
    next: Application,
    pods = [podOf('db', 'one'), podOf('web', 'two')],
  ): readonly string[] =>
    plannedPulls(next, planAfter(versions(1, 1)), pods).map(
      ({ service, node }) => `${service.key} ${node ?? 'anywhere'}`,
    );

  it('are pulled if they are new: on its own machine for a service that stops first', () => {
    assert.deepEqual(pulls(versions(2, 2)), ['db one', 'web anywhere']);
    assert.deepEqual(pulls(versions(1, 2)), ['web anywhere']);
    assert.deepEqual(pulls(versions(1, 1)), []);
  });

  it('are pulled ahead only for a service that stops first, if they were built', () => {
    const image = 'skein.invalid/shop/shop/web:1';
    assert.deepEqual(pulls(appOf({ db: { image, volumes: ['db:/data'] }, web: { image } })), [
      'db one',
    ]);
  });

  it('are not pulled ahead while nothing runs', () => {
    assert.deepEqual(pulls(versions(2, 2), []), []);
  });

  it('count as missing only after a failed pull, not after a failed start', () => {
    const typeAt = (reason: string): string | undefined =>
      helperOutcomeOf(
        { status: { containerStatuses: [{ state: { waiting: { reason } } }] } } as Pod,
        0,
      )?.type;
    const reasons = [
      'ContainerCreating',
      'ErrImagePull',
      'ImagePullBackOff',
      'ErrImageNeverPull',
      'RunContainerError',
    ];
    assert.deepEqual(reasons.map(typeAt), [
      undefined,
      'no-image',
      'no-image',
      'no-image',
      'failed',
    ]);
  });
});

describe('the volumes of a deployment', () => {
  const shop = (options = ''): Application =>
    appOf({
      db: { image: 'db', volumes: [`db:/data${options}`] },
      app: {
        image: 'app',
        volumes: [`uploads:/uploads${options}`],
        deploy: { placement: { constraints: ['node.hostname==two'] } },
      },
      cache: { image: 'cache', volumes: [`cache:/cache${options}`, 'given:/given'] },
      backup: {
        image: 'tar',
        volumes: [`db:/backup/db${options}`, `uploads:/backup/uploads${options}`],
      },
    });
  /** For each pod: its image, the directory that it copies, its claims, and whether it is tied to the machine `two`. */
  const steps = (app: Application, plan = planAfter()): readonly string[] =>
    volumeGroups(app.services)
      .flatMap((group) => volumeSteps(group, app, plan))
      .map((step) => {
        if (step.type === 'folder') return `copy ${step.folder.shown}`;
        const { containers, volumes = [], affinity } = step.pod.spec as unknown as PodSpec;
        const claims = volumes.map(({ name }) => name).join('+');
        return `${containers[0]!.image} ${step.type === 'image' ? step.directory : '-'} ${claims} ${JSON.stringify(affinity ?? '').includes('"two"')}`;
      })
      .sort();

  it('are created together if one service mounts them, where all their services may run', () => {
    assert.deepEqual(steps(shop()), [
      'app /uploads db+uploads true',
      'cache /cache cache+given false',
      'db /data db+uploads true',
    ]);
    assert.deepEqual(steps(shop(':nocopy')), ['db - db+uploads true']);
  });

  it('are left alone once their services exist', () => {
    assert.deepEqual(steps(shop(), planAfter(shop())), []);
  });
});

describe('a folder whose owners mean nothing', () => {
  it('belongs to the first service that writes and is not root, and a second user is named', async () => {
    const service = (user: string, mode: string): object => ({
      image: 'app:1',
      user,
      volumes: [`uploads:/data:${mode}`],
    });
    const { services } = appOf({
      a: service('0', 'rw'),
      b: service('33', 'ro'),
      c: service('1000:50', 'rw'),
      d: service('999', 'rw'),
    });
    const { owner, warning = '' } = await folderOwner(
      {} as ProjectObjects,
      services,
      'uploads',
      new AbortController().signal,
    );
    assert.deepEqual([owner.uid, owner.gid], [1000, 50]);
    assert.match(warning, /so d may be unable to write as user 999/);
  });
});
