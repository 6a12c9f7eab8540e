// `--zone all`, commands in a spread namespace, and the kubeconfig of a federation, against three zones on loopback.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExtraResource } from '../../../../actors/api/extra-resources.ts';
import { startHttpsServer, type ApiServer } from '../../../../actors/api/http/https-server.ts';
import {
  ALL_ZONES_SERVER_NAME,
  serverNameOf,
} from '../../../../actors/objects/federation/server-names.ts';
import { createClient } from '../../../../cli/client/client.ts';
import { federationContexts } from '../../../../cli/client/zones/zone-contexts.ts';
import { kubeconfigText } from '../../../../cli/client/kubeconfig/kubeconfig-text.ts';
import { readKubeconfig } from '../../../../cli/client/kubeconfig/kubeconfig.ts';
import { createSystemClock, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import {
  create,
  PODS,
  startZoneApis,
  webPod,
  ZONES,
} from '../../../actors/api/all-zones/zone-apis.ts';
import type { ZoneApis, ZoneName } from '../../../actors/api/all-zones/zone-apis.ts';
import { createAuthority } from '../../../actors/api/certificates.ts';
import { runAs, type Ran } from '../../api-server.ts';

/** Office has a fault. */
const diagnoses = (zone: ZoneName): ExtraResource => ({
  plural: 'diagnoses',
  singular: 'diagnosis',
  kind: 'Diagnosis',
  verbs: ['get'],
  handler: async () => {
    const findings = zone === 'office' ? [{ severity: 'fault', sentence: 'a disk is full' }] : [];
    const status = { answered: 1, asked: 1, direct: 0, relayed: 0, omitted: 0, findings };
    return ok({ body: { kind: 'Diagnosis', metadata: { name: 'self' }, status } });
  },
});

describe('commands across zones', () => {
  let zones: ZoneApis;
  let directory: string;
  const servers = new Map<string, ApiServer>();
  const urlOf = (zone: string): string => `https://127.0.0.1:${servers.get(zone)!.port}`;
  const skein = (line: string, as = 'aws', input = ''): Promise<Ran> =>
    runAs({ environment: { SKEIN_KUBECONFIG: join(directory, as) }, input }, line.split(' '));

  async function serve(
    zone: ZoneName,
    authorities: Map<string, Awaited<ReturnType<typeof createAuthority>>>,
  ) {
    const authority = authorities.get(zone)!;
    const hosts = ['127.0.0.1', serverNameOf(zone), ALL_ZONES_SERVER_NAME];
    const others = ZONES.filter((other) => other !== zone);
    const server = await startHttpsServer({
      host: '127.0.0.1',
      port: 0,
      tls: {
        ...(await authority.issue('CN=peer', 'server', hosts)),
        clientAuthority: authority.certificate,
        remoteZoneAuthorities: new Map(
          others.map((one) => [one, authorities.get(one)!.certificate]),
        ),
      },
      gateway: zones[zone].across,
      clock: createSystemClock(),
      log: zones[zone].log,
      zones: {
        names: () => others,
        open: async (name) => {
          const socket = connect({ port: servers.get(name)!.port, host: '127.0.0.1' });
          return once(socket, 'connect').then(
            () => ok(socket),
            () => failed(new SkeinError('unavailable', `${name} is off`)),
          );
        },
      },
    });
    servers.set(zone, server);
    const admin = await authority.issue('CN=admin,O=system:masters', 'client');
    const own = { ...admin, name: zone, server: urlOf(zone), authority: authority.certificate };
    const access = { ...own, skipVerification: false, namespace: 'default' };
    writeFileSync(join(directory, zone), kubeconfigText(access, [access]));
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'skein-zones-'));
    const address = (zone: ZoneName): string => new URL(urlOf(zone)).host;
    zones = await startZoneApis((zone) => [diagnoses(zone)], address);
    const authorities = new Map<string, Awaited<ReturnType<typeof createAuthority>>>();
    for (const zone of ZONES) authorities.set(zone, await createAuthority());
    for (const zone of ZONES) await serve(zone, authorities);
    const entries = ZONES.map((zone) => {
      const apiAuthority = authorities.get(zone)!.certificate;
      return [zone, { cluster: zone, membershipKey: '', apiAuthority, addresses: [] }] as const;
    });
    zones.writeCharter((charter) => ({ ...charter, zones: Object.fromEntries(entries) }));
  });
  after(async () => {
    for (const server of servers.values()) await server.close(0);
    rmSync(directory, { recursive: true, force: true });
  });

  it('find a pod of a spread namespace in any zone without a flag', async () => {
    assert.deepEqual(await skein('logs -n shop web-office'), {
      code: 0,
      out: 'log of office\n',
      err: '',
    });
    assert.match((await skein('describe pod -n shop web-paris')).out, /skein.dev\/zone=paris/);
    assert.equal((await skein('logs -n shop web-office --zone all')).out, 'log of office\n');
    assert.equal((await skein('logs -n shop web-office --zone aws -p')).code, 1);
    await create(zones.office, '/api/v1/namespaces/shop/events', {
      metadata: { name: 'e' },
      involvedObject: { kind: 'Pod', name: 'web-office', namespace: 'shop' },
      reason: 'Started',
    });
    assert.match(
      (await skein('events -n shop')).out,
      /^ZONE .*\noffice .*Started +Pod\/web-office/,
    );
  });

  it('merge the lines of a log search by time', async () => {
    const texts = async (more: string): Promise<string> =>
      (await skein(`logs -n shop deploy/web --grep line${more}`)).out.replaceAll(/\D/g, '');
    assert.equal(await texts(''), '012345678');
    assert.equal(await texts(' --tail 2'), '78');
    assert.equal(await texts(' --tail 5'), '45678');
  });

  it('name a zone that refuses with the command that lets it answer, until that is revoked', async () => {
    const refused = await skein('get nodes --zone all');
    assert.equal(refused.code, 1);
    assert.match(refused.out, /^aws +node-of-aws/m);
    assert.match(refused.err, /Zone office: .*\n.*`skein zones allow aws`\nZone paris: /);
    assert.equal((await skein('query used --zone all')).code, 1);
    for (const zone of ['office', 'paris'])
      assert.equal((await skein('zones allow aws', zone)).code, 0);
    const { code, out } = await skein('get nodes --zone all');
    assert.equal(code, 0);
    assert.match(
      out,
      /^ZONE {5}NAME {13}STATUS.*\naws {6}node-of-aws {6}\S.*\noffice {3}node-of-office {3}\S/,
    );
    assert.equal((await skein('get secrets --zone office')).code, 1);
    assert.equal((await skein('zones allow aws --revoke', 'paris')).code, 0);
    assert.equal((await skein('get nodes --zone paris')).code, 1);
    assert.equal((await skein('zones allow aws')).code, 1);
  });

  it('give a result for each zone, and fail if one zone does', async () => {
    await skein('zones allow aws --admin', 'paris');
    const doctor = await skein('doctor --zone all');
    assert.equal(doctor.code, 1);
    assert.match(
      doctor.out,
      /^Zone aws:\n.*healthy\n\nZone office:\nfault +a disk is full\n.*\n\nZone paris:\n/,
    );
    const { items } = JSON.parse((await skein('doctor --zone all -o json')).out) as {
      items: { metadata: { annotations: Record<string, string> } }[];
    };
    assert.deepEqual(
      items.map(({ metadata }) => metadata.annotations['skein.dev/zone']),
      ZONES,
    );
    const manifest = '{apiVersion: v1, kind: ConfigMap, metadata: {name: note}}';
    const applied = await skein('apply -f - --zone all', 'aws', manifest);
    assert.equal(
      applied.out,
      'Zone aws:\nconfigmap/note created\n\nZone paris:\nconfigmap/note created\n',
    );
    assert.match(applied.err, /^Zone office: .*\n.*`skein zones allow aws --admin`/);
    assert.equal(applied.code, 1);
  });

  it('write a kubeconfig with each zone at its own address, and the context all', async () => {
    writeFileSync(join(directory, 'laptop'), (await skein('kubeconfig')).out);
    const { peers, currentContext } = readKubeconfig(join(directory, 'laptop'));
    const serverOf = (name: string) => peers.find((peer) => peer.name === name)?.server;
    assert.equal(currentContext, 'aws');
    assert.deepEqual(
      [...ZONES, 'all', 'all@paris'].map(serverOf),
      [...ZONES, 'aws', 'paris'].map(urlOf),
    );
    const all = await skein('get pods -n shop --context all -o name', 'laptop');
    assert.equal(all.out, 'pod/web-aws\npod/web-office\npod/web-paris\n');
    const one = await skein('get pods -n shop --context all --zone aws -o name', 'laptop');
    assert.equal(one.out, 'pod/web-aws\n');
  });

  it('leave the name all to a zone that has it', async () => {
    const client = createClient({
      peers: readKubeconfig(join(directory, 'aws')).peers,
      mayMoveOn: false,
      note: assert.fail,
    });
    const known = [{ metadata: { name: 'all' } }, { metadata: { name: 'b' } }];
    const { contexts } = await federationContexts(
      client,
      known,
      { server: 'https://api.test' },
      assert.fail,
    );
    assert.deepEqual(
      contexts.map(({ name, serverName, server }) => [name, serverName, server]),
      [
        ['all', serverNameOf('all'), 'https://api.test'],
        ['b', serverNameOf('b'), 'https://api.test'],
        ['all-zones', ALL_ZONES_SERVER_NAME, 'https://api.test'],
      ],
    );
  });

  it('go on in another zone when the zone of the kubeconfig is gone, but write only to spread namespaces', async () => {
    await create(zones.paris, PODS, webPod('db'));
    await servers.get('aws')!.close(0);
    zones.cutOff('aws');
    await skein('zones allow aws --revoke', 'office');
    const listed = await skein('get pods -n shop --zone all -o name', 'laptop');
    assert.deepEqual([listed.code, listed.out], [3, 'pod/web-office\npod/db\npod/web-paris\n']);
    const logs = await skein('logs -n shop web-paris', 'laptop');
    assert.deepEqual([logs.code, logs.out], [0, 'log of paris\n']);
    assert.match(logs.err, /asking zone office instead/);
    assert.equal((await skein('events -n shop --zone all', 'laptop')).code, 3);
    await skein('zones allow aws --admin', 'office');
    const refused = await skein('delete node node-of-office', 'laptop');
    assert.match(refused.err, /Nothing was changed/);
    assert.ok(zones.office.options.objects.view.get('Node', '', 'node-of-office'));
    assert.equal((await skein('create configmap other --zone paris', 'laptop')).code, 0);
  });
});
