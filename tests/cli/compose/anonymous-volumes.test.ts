// What the anonymous volumes of a Compose file and the VOLUMEs of an image become.

import assert from 'node:assert/strict';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { Application } from '../../../cli/compose/translate/context.ts';
import { oneOffPod } from '../../../cli/compose/translate/one-off.ts';
import { manifestsOf } from '../../../cli/compose/translate/translate.ts';
import { templateOf } from '../../../cli/compose/translate/pod-template.ts';
import { translate } from './translation.ts';

/** The service `db` with these keys, whose image declares these volumes, after `before` was deployed. */
function db(keys: object, volumes?: readonly string[], before?: Application): Application {
  const text = JSON.stringify({ services: { db: { image: 'db', ...keys } }, volumes: { own: {} } });
  const images = new Map([['db', { name: 'db', ...(volumes && { volumes }) }]]);
  const app = translate(text, {}, { images, deployed: before ? manifestsOf(before) : [] });
  assert.deepEqual(app.errors, []);
  return app;
}

/** The paths that have a claim of their own, which starts with the image's files. */
const keptPaths = ({ services }: Application): readonly (string | undefined)[] =>
  services[0]!.claims.filter((one) => one.isAnonymous).map((one) => one.initialContent);

describe('an anonymous volume', () => {
  it('gets a claim, which two versions never share', () => {
    const app = db({ volumes: ['/index'] }, ['/data/']);
    assert.deepEqual(keptPaths(app), ['/index', '/data']);
    assert.equal(app.claims.length, 2);
    assert.deepEqual(app.services[0]!.workload.spec!['strategy'], { type: 'Recreate' });
    assert.deepEqual(app.warnings, []);
  });

  it('is replaced only by a mount at exactly its path', () => {
    assert.deepEqual(keptPaths(db({ volumes: ['own:/data/'] }, ['/data'])), []);
    assert.deepEqual(keptPaths(db({ tmpfs: ['/data'] }, ['/data'])), []);
    assert.deepEqual(keptPaths(db({ volumes: ['own:/data'] }, ['/data/db'])), ['/data/db']);
  });

  it('leaves a service stateless if it is for scratch files, or if the file says so', () => {
    const app = db({ 'x-skein': { mounts: { '/data': 'temporary' } } }, ['/data', '/var/cache/x']);
    assert.deepEqual([app.claims, app.warnings], [[], []]);
    assert.deepEqual(keptPaths(db({ 'x-skein': { mounts: { '/tmp': 'data' } } })), ['/tmp']);
  });

  it('is not shared by containers that run at once, so the file must say what it is', () => {
    const order = { update_config: { order: 'start-first' } };
    for (const deploy of [{ replicas: 2 }, { mode: 'global' }, order]) {
      assert.throws(() => db({ deploy }, ['/data']), /services.db.image .* \/data, .* lost/);
      const temporary = { deploy, 'x-skein': { mounts: { '/data': 'temporary' } } };
      assert.deepEqual(db(temporary, ['/data']).claims, []);
    }
  });

  it('is not shared with a one-off command', () => {
    const run = { name: 'run', entrypoint: undefined, workingDir: undefined };
    const claimsIn = (keys: object): unknown => {
      const [service] = db({ volumes: ['own:/own'], ...keys }, ['/data']).services;
      const { volumes } = oneOffPod(service!, {
        ...run,
        command: [],
        stdin: false,
        tty: false,
      }).spec as unknown as PodSpec;
      return volumes!.map((one) => one.persistentVolumeClaim?.claimName);
    };
    assert.deepEqual(claimsIn({}), ['own']);
    assert.deepEqual(claimsIn({ read_only: true }), ['own', undefined]);
  });

  it('stays mounted while the image cannot be inspected', () => {
    const before = db({}, ['/data']);
    assert.deepEqual(manifestsOf(db({}, undefined, before)), manifestsOf(before));
  });

  it('does not cause the replacement of a pod that has its files in the container', () => {
    const before = db({});
    const after = db({}, ['/data'], before);
    assert.deepEqual(
      templateOf(after.services[0]!.workload),
      templateOf(before.services[0]!.workload),
    );
    assert.match(after.warnings.join(), /still in the deployed container/);
    const updated = db({ command: 'new' }, ['/data'], before);
    assert.deepEqual([keptPaths(updated), updated.warnings], [['/data'], []]);
  });

  it('is not erased by a forced restart', () => {
    const images = new Map([['db', { name: 'db', volumes: ['/data'] }]]);
    const more = { images, deployed: manifestsOf(db({})), recreated: ['db'] };
    const { errors } = translate('services: { db: { image: db } }', {}, more);
    assert.match(errors.join(), /this deployment would replace/);
  });

  it('is unknown in an image that could not be examined, as are its users', () => {
    const images = new Map([['db', { name: 'db', isUnexamined: true } as const]]);
    const { errors } = translate('services: { db: { image: db, user: nobody } }', {}, { images });
    assert.match(errors.join(), /could not examine the image/);
  });

  it('is not erased by a replacement that runs the same program, until the file decides', () => {
    const before = db({});
    const relabelled = { labels: { a: 'b' } };
    assert.throws(() => db(relabelled, ['/data'], before), /this deployment would replace/);
    const decided = { ...relabelled, 'x-skein': { mounts: { '/data': 'data' } } };
    assert.deepEqual(keptPaths(db(decided, ['/data'], before)), ['/data']);
  });
});
