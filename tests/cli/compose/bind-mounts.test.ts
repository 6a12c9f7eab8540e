// Which bind mounts are data, which are configuration, and which stay on a machine.

import assert from 'node:assert/strict';
import { isHostDevice } from '../../../actors/kinds/pod/host-devices.ts';
import {
  checkFolder,
  copiedState,
  staleCopyWarning,
} from '../../../cli/compose/deploy/folder-copies.ts';
import {
  planDeployment,
  planSteps,
  planText,
  type Plan,
} from '../../../cli/compose/deploy/plan.ts';
import type { ProjectObjects } from '../../../cli/compose/deploy/project-objects.ts';
import { afterFill, volumeSteps } from '../../../cli/compose/deploy/volume-content.ts';
import type {
  Application,
  DataFolder,
  KubeObject,
  LocalContent,
} from '../../../cli/compose/translate/context.ts';
import { idOf, manifestsOf } from '../../../cli/compose/translate/translate.ts';
import { templateOf } from '../../../cli/compose/translate/pod-template.ts';
import { file, translate } from './translation.ts';
import { fileOwnerOf } from '../../../actors/kinds/pod/file-owners.ts';

const folder = (text: string): LocalContent => ({
  type: 'directory',
  files: [{ path: 'a', bytes: Buffer.from(text), isExecutable: false }],
});
const CONTENTS: Readonly<Record<string, LocalContent>> = {
  '': folder('source'),
  conf: folder('one'),
  data: { type: 'too-large', isFolder: true },
  'data/app.yml': file('app.yml', 'a'),
  empty: { type: 'directory', files: [] },
  pgdata: { type: 'unreadable', reason: 'EACCES', isFolder: true },
};

/** Each service is given by its mounts, or by its keys. */
function appOf(
  given: Readonly<Record<string, object>>,
  before?: Application,
  contents = CONTENTS,
): Application {
  const services = Object.fromEntries(
    Object.entries(given).map(([key, keys]) => [
      key,
      { image: key, ...(Array.isArray(keys) ? { volumes: keys } : keys) },
    ]),
  );
  return translate(JSON.stringify({ services }), contents, {
    deployed: before ? manifestsOf(before) : [],
  });
}

/** For each mount: its claim and the path in it, or the type of its volume. */
function sourcesOf({ services, errors }: Application): readonly string[] {
  assert.deepEqual(errors, []);
  return services.flatMap(({ workload }) => {
    const { containers, volumes = [] } = templateOf(workload).spec!;
    return (containers[0]!.volumeMounts ?? []).map(({ name, subPath = '' }) => {
      const { name: _, ...source } = volumes.find((one) => one.name === name)!;
      const claim = source.persistentVolumeClaim?.claimName;
      return claim === undefined ? Object.keys(source)[0]! : `${claim}/${subPath}`;
    });
  });
}

const withState = (claim: KubeObject, state: string | undefined): KubeObject => ({
  ...claim,
  metadata: {
    ...claim.metadata,
    annotations: state === undefined ? {} : { 'skein.dev/initial-content': state },
  },
  status: { phase: 'Bound' },
});

const planWith = (live: readonly KubeObject[]): Plan => ({
  outcomes: new Map(),
  live: new Map(live.map((object) => [idOf(object), object])),
  obsolete: [],
  retainedClaims: [],
});

describe('a bind mount', () => {
  it('is data if it is a writable folder, whatever that holds', () => {
    const app = appOf({
      a: ['./conf:/a', './data:/b', './empty:/c', './missing:/d', './pgdata:/e'],
    });
    const names = ['conf', 'data', 'empty', 'missing', 'pgdata'];
    assert.deepEqual(
      sourcesOf(app),
      names.map((name) => `folder-${name}/`),
    );
    assert.deepEqual(
      app.warnings.map(
        (text) =>
          /^\S+ compose.yaml:1: .* mounts \.\/(\w+), which becomes a volume/.exec(text)?.[1],
      ),
      names,
    );
  });

  it("is configuration if it is a file, read-only, or the project's own folder", () => {
    const app = appOf({ a: ['./data/app.yml:/a.yml', './conf:/b:ro', '.:/c', './data:/d'] });
    assert.deepEqual(sourcesOf(app), ['secret', 'secret', 'secret', 'folder-data/']);
  });

  it('shares a volume with the mounts of the folders inside and around it', () => {
    const app = appOf({
      db: ['./data/db:/db'],
      backup: ['./data/:/all:ro'],
      web: ['./data/www:/www:ro'],
    });
    assert.deepEqual(sourcesOf(app), ['folder-data/db', 'folder-data/', 'folder-data/www']);
    assert.equal(appOf({ a: ['./a-b:/a', './a/b:/b', './a_b:/c'] }).claims.length, 3);
  });

  it('is what the file says', () => {
    const mounts = { '/a': 'config', '/b/': { size: '50Gi' }, '/c': 'temporary' };
    const app = appOf({
      a: { volumes: ['./conf:/a', './data:/b:ro', './cache:/c'], 'x-skein': { mounts } },
    });
    assert.deepEqual(sourcesOf(app), ['secret', 'folder-data/', 'emptyDir']);
    assert.deepEqual(app.claims[0]!.spec!['resources'], { requests: { storage: '50Gi' } });
    assert.deepEqual(app.warnings, []);
  });

  it('stays configuration if an earlier release uploaded it, and is not replaced by nothing', () => {
    const before = appOf({ a: ['./conf:/conf:ro'] });
    assert.deepEqual(manifestsOf(appOf({ a: ['./conf:/conf'] }, before)), manifestsOf(before));
    assert.match(appOf({ a: ['./conf:/conf'] }, before, {}).errors.join(), /does not exist/);
  });

  it('stays in its volume when other mounts go, or the folder does', () => {
    const before = appOf({ db: ['./data/db:/db'], backup: ['./data:/all'] });
    assert.deepEqual(sourcesOf(appOf({ db: ['./data/db:/db:ro'] }, before, {})), [
      'folder-data/db',
    ]);
  });

  it('never gets a new volume that would hide the data in the cluster', () => {
    const before = appOf({ db: ['./data/db:/db'] });
    const around = appOf({ db: ['./data/db:/db'], backup: ['./data:/all'] }, before);
    assert.match(around.errors.join(), /backup.* \.\/data\/db inside it is a volume already/);
    assert.match(
      appOf({ db: ['./moved:/db'] }, before).errors.join(),
      /is in volume folder-data-db/,
    );
  });

  it('stays on a named machine, where one version at a time writes to it', () => {
    const nas = {
      volumes: ['/srv/photos:/photos'],
      devices: ['/dev/dri'],
      privileged: true,
      'x-skein': { machine: 'nas', mounts: { '/photos': 'host' } },
    };
    const app = appOf({ a: nas });
    assert.deepEqual(sourcesOf(app), ['hostPath', 'hostPath']);
    const { workload } = app.services[0]!;
    assert.match(JSON.stringify(templateOf(workload).spec!.affinity), /hostname.*"In".*"nas"/);
    assert.deepEqual(workload.spec!['strategy'], { type: 'Recreate' });
    assert.match(appOf({ a: nas, b: ['/srv/photos:/in'] }).errors.join(), /would get a copy/);
  });

  it('grants a service its devices without privileges', () => {
    const devices = ['/dev/dri', '/dev/ttyUSB0:/dev/modem:r'];
    const { metadata, spec } = templateOf(
      appOf({ a: { devices, 'x-skein': { machine: 'nas' } } }).services[0]!.workload,
    );
    const [container] = spec!.containers;
    assert.notEqual(container!.securityContext?.privileged, true);
    assert.deepEqual(
      container!.volumeMounts!.map((mount) => [
        isHostDevice({ metadata: metadata!, spec: spec! }, mount),
        mount.readOnly,
      ]),
      [
        [true, undefined],
        [true, true],
      ],
    );
    for (const path of ['/', '/dev/../etc', '/devices']) {
      const volumes = spec!.volumes!.map((volume) => ({ ...volume, hostPath: { path } }));
      assert.ok(
        !isHostDevice(
          { metadata: metadata!, spec: { ...spec!, volumes } },
          container!.volumeMounts![0]!,
        ),
        path,
      );
    }
  });

  it('leaves the content of an upload out of what the history stores about it', () => {
    const { binds } = appOf({ a: ['./conf:/conf:ro'] }).services[0]!;
    assert.match(JSON.stringify(binds), /^\[{"path":".\/conf","upload":"Secret\/[-\w]+"}\]$/);
  });

  it('is named in the plan with what it becomes', () => {
    const text = planText(
      planSteps(planWith([]), appOf({ a: ['./data:/a', './conf:/b:ro', './missing:/c'] })),
    );
    assert.match(text, /^copy +\.\/data into volume folder-data: data/m);
    assert.match(text, /^upload +\.\/conf for a: configuration/m);
    assert.match(text, /folder-missing.* starts empty/);
  });
});

describe('the first content of a volume', () => {
  const stepsAt = (app: Application, state: string | undefined): readonly string[] => {
    const live = [withState(app.claims[0]!, state), app.services[0]!.workload];
    return volumeSteps(app.services, app, planWith(live)).map(({ type }) => type);
  };

  it('is copied from a folder until one copy has finished', () => {
    const app = appOf({ a: ['./conf:/a'] });
    const states = [undefined, 'pending', 'complete', 'complete:other'];
    assert.deepEqual(
      states.map((state) => stepsAt(app, state)),
      [['folder'], ['folder'], [], []],
    );
  });

  it('is not given up because the folder is missing after a failed copy', () => {
    const [gone] = appOf({ a: ['./gone:/a'] }).folders!;
    checkFolder(gone!, withState(gone!.claim, undefined), 'shop');
    assert.throws(
      () => checkFolder(gone!, withState(gone!.claim, 'pending'), 'shop'),
      /has not finished/,
    );
  });

  it('is copied from the image again after a failure, although the claim is bound', () => {
    const app = appOf({ a: ['/data'] });
    const states = ['pending', 'complete', undefined];
    assert.deepEqual(
      states.map((state) => stepsAt(app, state)),
      [['image'], [], []],
    );
  });

  it('is left out only if the image can never copy it', () => {
    const failed = (exitCode: number, reason = 'Error'): string =>
      afterFill({ type: 'failed', message: '', exit: { exitCode, reason } });
    assert.equal(afterFill({ type: 'no-image', message: 'not found' }), 'stop');
    assert.equal(afterFill({ type: 'failed', message: 'its pod was deleted' }), 'stop');
    assert.deepEqual([failed(1), failed(137, 'OOMKilled')], ['stop', 'stop']);
    assert.deepEqual([failed(127), failed(128, 'StartError')], ['without', 'without']);
  });

  it('is reported as outdated if the folder was edited, but not if it was removed', () => {
    const folderWith = (contents: typeof CONTENTS): DataFolder =>
      appOf({ a: ['./conf:/a'] }, undefined, contents).folders![0]!;
    const claim = withState(folderWith(CONTENTS).claim, copiedState(folderWith(CONTENTS)));
    const warns = (contents: typeof CONTENTS): boolean =>
      staleCopyWarning(folderWith(contents), claim, 'shop') !== undefined;
    assert.deepEqual([CONTENTS, {}, { conf: folder('two') }].map(warns), [false, false, true]);
  });
});

describe('the plan for mounts', () => {
  const planFor = (app: Application, owned: readonly KubeObject[]): Promise<Plan> => {
    const dryRun = ({ kind }: KubeObject): Promise<string> =>
      kind === 'Pod'
        ? Promise.reject(new Error('violates PodSecurity "baseline:latest"'))
        : Promise.resolve('created');
    const objects = {
      namespace: 'shop',
      owned: () => Promise.resolve(owned),
      get: () => Promise.resolve(),
      dryRun,
    };
    return planDeployment(objects as unknown as ProjectObjects, app, {
      deletesVolumes: true,
      hasNamespace: true,
    });
  };

  it('never deletes the folders and anonymous volumes of a service that it leaves out', async () => {
    const { claims } = appOf({ db: ['./data:/data', '/index'] });
    const web = appOf({ web: [] });
    assert.deepEqual((await planFor({ ...web, inactiveServices: ['db'] }, claims)).obsolete, []);
    assert.deepEqual((await planFor(web, claims)).obsolete, claims);
  });

  it("refuses a machine's path that Pod Security forbids, before any pod is stopped", async () => {
    const agent = {
      volumes: ['/proc:/host:ro'],
      deploy: { mode: 'global' },
      'x-skein': { mounts: { '/host': 'host' } },
    };
    await assert.rejects(
      planFor(appOf({ agent }), []),
      /needs \/proc .* skein label namespace shop/,
    );
  });
});

describe('a volume with driver_opts', () => {
  const withOptions = (driver_opts: object): Application =>
    translate(
      JSON.stringify({
        services: { a: { image: 'a', volumes: ['media:/v'] } },
        volumes: { media: { driver_opts } },
      }),
    );
  const nfsOf = ({ services }: Application): unknown =>
    templateOf(services[0]!.workload).spec!.volumes![0]!.nfs;

  it('is mounted from its NFS server, without a claim', () => {
    const app = withOptions({
      type: 'nfs',
      o: 'addr=fd00::1,nfsvers=4,soft,ro',
      device: ':/srv/a',
    });
    assert.deepEqual(nfsOf(app), { server: 'fd00::1', path: '/srv/a', readOnly: true });
    assert.deepEqual([app.claims, app.errors], [[], []]);
    assert.match(app.warnings.join(), /without effect: soft\./);
    assert.deepEqual(nfsOf(withOptions({ type: 'nfs4', device: 'nas:/a' })), {
      server: 'nas',
      path: '/a',
    });
  });

  it('is refused with a remedy otherwise', () => {
    assert.match(withOptions({ type: 'nfs', device: ':/a' }).errors.join(), /addr=SERVER/);
    assert.match(withOptions({ type: 'cifs' }).errors.join(), /"cifs".*external/);
    assert.match(
      withOptions({ type: 'none', o: 'bind', device: '/a' }).errors.join(),
      /mount \/a in/,
    );
  });
});

describe('an uploaded file', () => {
  /** The mode of the file, and the pod's annotation with its owner. */
  function accessOf(keys: object, flags: object, image: object = { uid: 70 }): readonly unknown[] {
    const own = { path: 'own', bytes: Buffer.from('a'), isExecutable: false, ...flags };
    const text = JSON.stringify({
      services: { web: { image: 'a', ...keys } },
      secrets: { own: { file: 'own' } },
    });
    const images = new Map([['web', { name: 'a', ...image }]]);
    const app = translate(text, { own: { type: 'file', files: [own] } }, { images });
    assert.deepEqual([...app.warnings, ...app.errors], []);
    const template = templateOf(app.services[0]!.workload);
    const { name, secret } = template.spec!.volumes![0]!;
    return [secret!.items![0]!.mode, fileOwnerOf(template, name).user];
  }
  const SECRET = { secrets: ['own'] };
  const PRIVATE = { isPrivate: true };

  it('stays readable or executable for all', () => {
    assert.deepEqual(accessOf(SECRET, {}), [0o444, undefined]);
    assert.deepEqual(accessOf(SECRET, { isExecutable: true }), [0o555, undefined]);
  });

  it("stays private, and belongs to the container's user", () => {
    assert.deepEqual(accessOf(SECRET, PRIVATE), [0o400, 70]);
    assert.deepEqual(accessOf({ volumes: ['./own:/own:ro'] }, PRIVATE), [0o600, 70]);
    assert.deepEqual(accessOf({ ...SECRET, user: '33:33' }, PRIVATE), [0o400, 33]);
    assert.deepEqual(accessOf(SECRET, PRIVATE, { uid: 0 }), [0o400, undefined]);
  });

  it('has the mode and the owner that the file names', () => {
    const withKeys = (keys: object): object => ({ secrets: [{ source: 'own', ...keys }] });
    assert.deepEqual(accessOf(withKeys({ mode: '0444' }), PRIVATE), [0o444, undefined]);
    assert.deepEqual(accessOf(withKeys({ mode: '0400' }), {}), [0o400, 70]);
    assert.deepEqual(accessOf(withKeys({ uid: '33' }), PRIVATE), [0o400, 33]);
  });
});
