// What the keys of a Compose file become, and what is reported instead.

import assert from 'node:assert/strict';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { expandVariables } from '../../../actors/node/containers/manifest/variable-expansion.ts';
import type { Application, AppService } from '../../../cli/compose/translate/context.ts';
import { idOf, manifestsOf } from '../../../cli/compose/translate/translate.ts';
import { revisionOf, templateOf } from '../../../cli/compose/translate/pod-template.ts';
import { file, translate } from './translation.ts';

/** A project whose only service has these keys, from line 4 on. */
const web = (keys: string, rest = ''): string =>
  `services:\n  web:\n    image: web\n${keys.replaceAll(/^/gm, '    ')}\n${rest}`;

function only({ services, errors }: Application): AppService {
  assert.deepEqual(errors, []);
  return services[0]!;
}
const podOf = (app: Application): PodSpec => templateOf(only(app).workload).spec!;
const containerOf = (app: Application): Container => podOf(app).containers[0]!;
const specOf = (app: Application, id: string): Readonly<Record<string, unknown>> =>
  manifestsOf(app).find((object) => idOf(object) === id)!.spec!;

describe('the translation of a Compose project', () => {
  for (const [kind, db, more] of [
    ['Deployment', { volumes: ['data:/data'] }],
    ['Deployment', { command: 'postgres -c fsync=on' }],
    ['Deployment', { command: ['sh', '-c', 'chown redis /data && exec redis-server'] }],
    ['Deployment', {}, { depends_on: { db: { condition: 'service_healthy' } } }],
    ['Deployment', { command: 'work' }, { restart: 'no', expose: [80] }],
    ['Job', { command: 'pg_dump -U postgres', volumes: ['data:/data'] }],
    ['Job', { command: 'migrate' }, { depends_on: ['db'] }],
    ['Job', { volumes: ['data:/data'], 'x-skein': { job: true } }],
  ] as const)
    it(`makes a ${kind} of restart: "no" with ${JSON.stringify([db, more ?? {}])}`, () => {
      const services = { db: { image: 'a', restart: 'no', ...db }, web: { image: 'a', ...more } };
      const app = translate(JSON.stringify({ services, volumes: { data: {} } }));
      assert.equal(app.services.find(({ key }) => key === 'db')!.workload.kind, kind);
    });

  it('passes commands on literally', () => {
    const { args } = containerOf(translate(web(`command: [sh, -c, 'echo $$(date) $$$$ $$HOME']`)));
    assert.equal(expandVariables(args![2]!, { date: 'no' }), 'echo $(date) $$ $HOME');
    assert.deepEqual(containerOf(translate(web('entrypoint: ""\ncommand: run'))).command, ['run']);
  });

  it('keeps variables out of the workload, and gives a new revision when one or a file changes', () => {
    const revision = (password: string, text: string): string => {
      const keys = `environment: { PASSWORD: ${password} }\nvolumes: ['./a.conf:/a.conf:ro']`;
      const { workload } = only(translate(web(keys), { 'a.conf': file('a.conf', text) }));
      assert.ok(!JSON.stringify(workload).includes(password));
      return revisionOf(workload);
    };
    assert.equal(revision('hunter2', 'a'), revision('hunter2', 'a'));
    assert.equal(
      new Set([revision('hunter2', 'a'), revision('hunter3', 'a'), revision('hunter2', 'b')]).size,
      3,
    );
  });

  it('uploads a mounted private key as a Secret', () => {
    const contents = { 'tls.key': file('tls.key', '-----BEGIN PRIVATE KEY-----') };
    assert.ok(
      podOf(translate(web(`volumes: ['./tls.key:/tls.key:ro']`), contents)).volumes![0]!.secret,
    );
  });

  it('limits resources without reserving them', () => {
    const { resources } = containerOf(
      translate(web('cpus: 0.07\nmem_limit: 512m\nmem_reservation: 64m')),
    );
    assert.deepEqual(resources, {
      limits: { cpu: '70m', memory: '512Mi' },
      requests: { cpu: '0', memory: '64Mi' },
    });
  });

  it('makes a health check decide readiness, and never restart the container', () => {
    const app = translate(
      web(
        'healthcheck: { test: check, interval: 10s, timeout: 1500ms, retries: 2, start_period: 1m }',
      ),
    );
    const { readinessProbe, livenessProbe } = containerOf(app);
    const exec = { command: ['/bin/sh', '-c', 'check'] };
    assert.deepEqual(readinessProbe, {
      exec,
      timeoutSeconds: 2,
      periodSeconds: 10,
      failureThreshold: 2,
    });
    assert.equal(livenessProbe, undefined);
    assert.equal(only(app).readyTimeoutMs, 82_000);
  });

  it('never runs two versions of a single writer, and starts others first', () => {
    const strategy = (keys: string): unknown =>
      specOf(translate(web(keys, 'volumes: { data: {} }')), 'Deployment/web')['strategy'];
    const startFirst = {
      type: 'RollingUpdate',
      rollingUpdate: { maxSurge: '100%', maxUnavailable: 0 },
    };
    assert.deepEqual(strategy(`volumes: ['data:/data']`), { type: 'Recreate' });
    assert.deepEqual(strategy(`volumes: ['data:/data:ro']`), startFirst);
    assert.deepEqual(
      strategy(`volumes: ['data:/data']\ndeploy: { update_config: { order: start-first } }`),
      startFirst,
    );
  });

  it('orders services by their dependencies, and makes Jobs of those that run once', () => {
    const { services } = translate(`services:
      web: { image: a, restart: "no", ports: ['80:80'], depends_on: { migrate: { condition: service_completed_successfully } } }
      migrate: { image: a, depends_on: [db] }
      db: { image: a }
      report: { image: a, restart: "no" }
      agent: { image: a, deploy: { mode: global } }`);
    assert.deepEqual(
      services.map(({ name, workload, dependencies }) =>
        [name, workload.kind, ...dependencies.map(({ until }) => until)].join(' '),
      ),
      [
        'db Deployment',
        'migrate Job started',
        'web Deployment ready',
        'report Job',
        'agent DaemonSet',
      ],
    );
  });

  it('gives a service all its names', () => {
    const app = translate('services:\n  my_db: { image: a, container_name: store }');
    const [own, alias] = only(app).prerequisites;
    assert.equal(own!.metadata.name, 'my-db');
    assert.equal(
      own!.metadata.annotations!['skein.dev/dns-aliases'],
      'my_db,shop-my_db-1,my_db.shop_default,store.shop_default,shop-my_db-1.shop_default',
    );
    assert.deepEqual(
      [alias!.metadata.name, alias!.spec!['externalName']],
      ['store', 'my-db.shop.svc.cluster.local'],
    );
  });

  it('publishes neither a loopback port nor the port behind a host name', () => {
    const app = translate(
      web(
        `ports: ['80:8000', '127.0.0.1:9229:9229', '2222:22']\nx-skein: { host: Shop.example.org }`,
      ),
    );
    assert.deepEqual(only(app).routes.map(idOf), ['Ingress/web', 'Service/web-published']);
    assert.deepEqual(specOf(app, 'Service/web-published')['ports'], [
      { name: 'tcp-2222', port: 2222, protocol: 'TCP', targetPort: 22 },
    ]);
    assert.match(
      app.warnings.join(),
      /^\[not-published\] compose.yaml:4: services.web.ports\[1\] is bound to 127.0.0.1/,
    );
  });

  it("warns that a service in the host's network does not reach a loopback port", () => {
    const warningWith = (mode: string): string =>
      translate(
        web(`ports: ['127.0.0.1:8080:80']`, `  proxy: { image: a, network_mode: ${mode} }`),
      ).warnings.join();
    assert.match(warningWith('host'), /proxy cannot reach it at localhost:8080, .* use web:80/);
    assert.doesNotMatch(warningWith('bridge'), /proxy cannot/);
  });

  it('separates networks with policies, and needs none for one open network', () => {
    const app = translate(`{ networks: { front: {}, back: { internal: true } }, services: {
      web: { image: a, networks: [front, back] }, db: { image: a, networks: [back] } } }`);
    assert.deepEqual(specOf(app, 'NetworkPolicy/db')['policyTypes'], ['Ingress', 'Egress']);
    assert.doesNotMatch(JSON.stringify(specOf(app, 'NetworkPolicy/db')), /front/);
    assert.deepEqual(specOf(app, 'NetworkPolicy/web')['policyTypes'], ['Ingress']);
    const open = translate(web('', 'x-skein: { isolate: false }'));
    assert.ok(!manifestsOf(open).some(({ kind }) => kind === 'NetworkPolicy'));
  });

  it('takes sizes, storage classes and zones from x-skein', () => {
    const rest =
      'x-skein: { zones: [a, b], storage_class: replicated }\nvolumes: { db_data: { x-skein: { size: 50Gi } } }';
    const app = translate(web(`volumes: ['db_data:/data']`, rest));
    const { storageClassName, resources } = specOf(app, 'PersistentVolumeClaim/db-data');
    assert.deepEqual(
      [storageClassName, resources],
      ['replicated', { requests: { storage: '50Gi' } }],
    );
    assert.deepEqual(specOf(app, 'Placement/placement'), { zones: ['a', 'b'] });
    assert.deepEqual(app.warnings, []);
  });

  it('knows the claims of volumes that no active service uses, so that they are never deleted', () => {
    const { claims, declaredClaims } = translate(
      web('', 'volumes: { a_b: {}, c: { name: orders } }'),
    );
    assert.deepEqual([claims, declaredClaims], [[], ['a-b', 'orders']]);
  });

  const REPORTED: readonly (readonly [string, 'warnings' | 'errors', RegExp])[] = [
    ['cpu_shares: 512', 'warnings', /cpu_shares is not supported/],
    ['deploy: { resources: { limits: { pids: 9 } } }', 'warnings', /limits.pids is not supported/],
    ['labels: [traefik.enable=true]', 'warnings', /x-skein.host/],
    [`restart: "no"\nports: ['80:80']`, 'warnings', /always restarted/],
    [`volumes: ['/cache']\nscale: 2`, 'errors', /anonymous.*lost.*several replicas/],
    ['x-skein: { mounts: { /a: tmp } }', 'errors', /is "tmp", but must be one of data/],
    ['x-skein: { mounts: [/a] }', 'errors', /must map absolute paths/],
    [`volumes: ['.:/code']\nbuild: .`, 'warnings', /source code/],
    [`volumes: ['./a.conf:/a.conf']`, 'warnings', /does not exist, so \/a.conf is an empty folder/],
    [`volumes: ['/etc/timezone:/etc/timezone:ro']`, 'warnings', /left out.*Set TZ/],
    ['x-skein: { mounts: { /a: host } }', 'errors', /no bind mount at \/a/],
    [`volumes: ['/srv/a:/a']\nx-skein: { mounts: { /a: host } }`, 'errors', /x-skein.machine/],
    [`volumes: ['./large:/www:ro']`, 'errors', /more than 1 MB.*Copy it into the image/],
    [`volumes: ['/var/run/docker.sock:/s']`, 'errors', /no Docker engine .* Remove the mount/],
    [`volumes: ['/proc:/s']`, 'errors', /cannot be uploaded/],
    [`ports: ['5432:5432']`, 'errors', /that of a database/],
    [`ports: ['25:25']`, 'errors', /client_address: true/],
    ['hostname: my_host', 'warnings', /becomes my-host/],
    ['user: postgres', 'warnings', /"postgres", whose ID a dry run cannot look up/],
    ['devices: [/dev/kvm]', 'errors', /name it with x-skein.machine/],
    ['devices: [nvidia.com/gpu=all]', 'errors', /a path below \/dev, or use `gpus`/],
    ['gpus: all', 'warnings', /all GPUs, and gets one/],
    ['gpus: [{ driver: tpu }]', 'errors', /driver to nvidia or amd/],
    [`gpus: [{ device_ids: ['0'] }]`, 'errors', /give a `count`/],
    ['extra_hosts: [a:host-gateway]', 'errors', /give an IP address/],
    ['x-skein: { hots: a.example.org }', 'errors', /hots is unknown: a service takes host,/],
    ['x-skein: { host: "https://a.example.org" }', 'errors', /without a scheme/],
    ['x-skein: { host: a.example.org }', 'errors', /add x-skein.port/],
  ];
  for (const [keys, level, message] of REPORTED) {
    it(`reports ${keys.replace('\n', ', ')} with its line`, () => {
      const app = translate(web(keys), { large: { type: 'too-large' } });
      assert.deepEqual([...app.warnings, ...app.errors], [app[level][0]]);
      assert.match(app[level][0]!, /^(\[[a-z-]+\] )?compose.yaml:4: services.web/);
      assert.match(app[level][0]!, message);
    });
  }

  it('refuses names that become the same', () => {
    const { errors } = translate('services:\n  a_b: { image: a }\n  a-b: { image: a }');
    assert.match(
      errors.join(),
      /compose.yaml:3: services.a-b needs the Deployment a-b, as services.a_b does/,
    );
  });
});

describe('a published port', () => {
  const probeOf = (keys: string): unknown =>
    templateOf(translate(web(keys)).services[0]!.workload).spec!.containers[0]!.readinessProbe
      ?.tcpSocket;

  it('decides readiness only if it is the only one, or is named as the HTTP port', () => {
    assert.deepEqual(probeOf("ports: ['8080:80', '53:53/udp']"), { port: 80 });
    assert.equal(probeOf("ports: ['8143:443', '8104:80']"), undefined);
    assert.deepEqual(probeOf("ports: ['8143:443', '8104:80']\nx-skein: {port: 80}"), { port: 80 });
  });
});
