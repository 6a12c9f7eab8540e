// The steps of vm.long.test.ts. Those of one suite build on each other, and use these machines:
//
//   m1       a VM, and the first peer of the zone `default`
//   m2       in that zone, in namespaces inside m1
//   m3       in that zone, a second VM, because DRBD 8.4 serves only the first network namespace of a kernel
//   london   a zone of its own, in namespaces inside m1

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { eventually } from '../until.ts';
import { equipWithSkein } from './first-tutorial.ts';
import { addressOf, SITE_NAME, type Site } from './site.ts';
import { commandForSite } from './tutorial-addresses.ts';
import { EMULATED_HANG_MS } from './virtual-machine.ts';

const UNPACK = 'tar -xzf skein-*.tar.gz --strip-components=1';
const PUBLISH_SITE = `skein create deployment web --image nginx --replicas 3 --port 80
  skein expose deployment web
  skein annotate ingressclass skein acme.skein.dev/server=letsencrypt acme.skein.dev/terms=agreed
  skein create ingress web --rule '${SITE_NAME}/*=web:80,tls=web-tls'`;

/** Runs a script on the laptop, where `skein` takes no time from the VM, and waits for such output. */
async function shows(site: Site, script: string, expected: RegExp): Promise<void> {
  await eventually(
    () => site.onLaptop(`export KUBECONFIG=kubeconfig\n${script}`),
    ({ code, output }) => code === 0 && expected.test(output),
    EMULATED_HANG_MS,
  );
}

async function untilOn(site: Site, name: string, script: string, expected: RegExp): Promise<void> {
  await eventually(
    () => site.machine(name).tryRun(script),
    ({ output }) => expected.test(output),
    EMULATED_HANG_MS,
  );
}

const untilSiteResponds = (site: Site): Promise<void> =>
  shows(site, `curl -sS -m 30 https://${SITE_NAME}/`, /Welcome to nginx/);

async function join(site: Site, name: string, tokenFlags: string): Promise<void> {
  const token = await site.machine('m1').run(`skein token create ${tokenFlags} 2>/dev/null`);
  await site
    .machine(name)
    .run(`${UNPACK}; ./skein install ${addressOf(0)} --token ${token.trim()}`);
}

/** A Deployment `name` whose pod adds a line to a file of its volume at each start, and logs the whole file. */
const writer = (name: string, storageClass: string): string => `<<'EOF'
{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: ${name} },
  spec: { storageClassName: ${storageClass}, accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Mi } } } }
---
{ apiVersion: apps/v1, kind: Deployment, metadata: { name: ${name} },
  spec: { strategy: { type: Recreate }, selector: { matchLabels: { app: ${name} } },
    template: { metadata: { labels: { app: ${name} } }, spec: { terminationGracePeriodSeconds: 1,
      volumes: [{ name: data, persistentVolumeClaim: { claimName: ${name} } }],
      containers: [{ name: writer, image: nginx, volumeMounts: [{ name: data, mountPath: /data }],
        env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }],
        command: [sh, -c, 'echo $NODE >> /data/nodes; sync; cat /data/nodes; grep /data /proc/mounts; exec sleep inf'] }] } } } }
EOF`;

export async function installsByHand(site: Site): Promise<void> {
  const m1 = site.machine('m1');
  assert.match(await m1.run('uname -r; stat -fc %T /sys/fs/cgroup'), /deb13.*\ncgroup2fs\n/);
  assert.match(await m1.run(`${UNPACK}; ./skein install`), /^probe of m1: passed$/m);
  await m1.run(commandForSite(site, 'm1', PUBLISH_SITE));
  writeFileSync(`${site.laptopHome}/kubeconfig`, await m1.run('skein kubeconfig 2>/dev/null'));
  await equipWithSkein(site);
  await shows(site, 'skein get deployment web', /^web +3\/3 /m);
  await untilSiteResponds(site);
  await shows(site, 'skein exec deploy/web -- wget -qO - http://web/', /Welcome to nginx/);
}

export async function survivesReboot(site: Site): Promise<void> {
  await shows(site, `skein apply -f - ${writer('local', 'geo-replicated')}`, /deployment/);
  await shows(site, 'skein logs deploy/local', /^m1\n.* btrfs /);
  await site.vm('m1').reboot();
  await shows(site, 'skein logs deploy/local', /^m1\nm1\n/);
  await untilSiteResponds(site);
  await shows(site, 'skein exec deploy/web -- wget -qO - http://web/', /Welcome to nginx/);
}

export async function swapsOnlyOnRequest(site: Site): Promise<void> {
  const m1 = site.machine('m1');
  await m1.run(
    'dd if=/dev/zero of=/swap bs=1M count=32; chmod 600 /swap; mkswap /swap; swapon /swap',
  );
  const swappedBytes = async (name: string, flags: string): Promise<number> => {
    await shows(
      site,
      `skein run ${name} --image nginx ${flags} --env POD=${name} --command -- sleep inf`,
      /created/,
    );
    await shows(site, `skein get pod ${name}`, /Running/);
    const bytes =
      await m1.run(`process=$(dirname $(grep -lzx POD=${name} /proc/[0-9]*/environ 2>/dev/null | head -n 1))
      cd /sys/fs/cgroup$(cut -d: -f3 $process/cgroup); echo 100M > memory.reclaim 2>/dev/null || true; cat memory.swap.current`);
    return Number(bytes.trim().split('\n').at(-1));
  };
  assert.equal(await swappedBytes('plain', ''), 0);
  const mayUse = `--overrides '{ "metadata": { "annotations": { "skein.dev/may-swap": "true" } } }'`;
  assert.ok((await swappedBytes('swapping', mayUse)) > 0);
}

export async function movesGeoReplicatedVolume(site: Site): Promise<void> {
  // The remaining steps expect their pods on m1.
  await shows(site, 'skein cordon m2', /cordoned/);
  await site.machine('london').boot();
  await join(site, 'london', '--new-zone london');
  await shows(site, 'skein spread shop', /london/);
  await shows(site, `skein apply -n shop -f - ${writer('geo', 'geo-replicated')}`, /deployment/);
  await shows(site, 'skein logs -n shop deploy/geo', /^m1\n.* btrfs /);
  await shows(site, 'skein move shop', /The standby london is .* behind/);
  await shows(site, 'skein move shop --to london', /london/);
  await shows(site, 'skein logs --zone london -n shop deploy/geo', /^m1\nlondon\n.* btrfs /);
}

export async function usesKernelWireGuard(site: Site): Promise<void> {
  await site.machine('m2').boot();
  await join(site, 'm2', '');
  const onM2 = `--overrides '{ "spec": { "nodeName": "m2" } }'`;
  await shows(site, `skein run far --image nginx ${onM2}`, /created/);
  const address = `$(skein get pod far -o 'jsonpath={.status.podIP}')`;
  const fetchPage = `skein exec deploy/web -- wget -qO - http://${address}/`;
  await shows(site, fetchPage, /Welcome to nginx/);
  const pod = (await site.onLaptop(`export KUBECONFIG=kubeconfig; echo ${address}`)).output.trim();
  await untilOn(
    site,
    'm1',
    `ip route get ${pod}; ip -details link show skein-wire`,
    /dev skein-wire [^]*\bwireguard\b/,
  );
  const readReceivedBytes = async (): Promise<number> =>
    Number(await site.machine('m1').run('cat /sys/class/net/skein-wire/statistics/rx_bytes'));
  const before = await readReceivedBytes();
  await shows(site, 'skein exec far -- dd if=/dev/zero of=/www/large bs=1000 count=100', /100\+0/);
  await shows(site, `${fetchPage}large | wc -c`, /^100000$/m);
  assert.ok((await readReceivedBytes()) - before >= 100_000);
}

const WRITE_BYTES = 2 * 2 ** 20;

interface Traffic {
  /** The data that DRBD has received, on either machine. */
  readonly replicatedBytes: number;
  /** What has passed the WireGuard link of m3, in either direction. */
  readonly linkBytes: number;
}

async function readTraffic(site: Site): Promise<Traffic> {
  const statuses = await Promise.all(
    ['m1', 'm3'].map((name) => site.machine(name).run('cat /proc/drbd')),
  );
  const receivedKib = [...statuses.join('').matchAll(/\bnr:(\d+)/g)].map(([, kib]) => Number(kib));
  const linkBytes = await site
    .machine('m3')
    .run('cd /sys/class/net/skein-wire/statistics; echo $(($(cat rx_bytes) + $(cat tx_bytes)))');
  return {
    replicatedBytes: 1024 * receivedKib.reduce((sum, kib) => sum + kib, 0),
    linkBytes: Number(linkBytes),
  };
}

/** Writes to the replicated volume while both peers are stopped, and returns the traffic of that time. */
async function writeWithoutPeers(site: Site): Promise<Traffic> {
  const onBoth = (script: string): Promise<unknown> =>
    Promise.all(['m1', 'm3'].map((name) => site.machine(name).run(script)));
  await onBoth('kill -STOP $(systemctl show -P MainPID skein)');
  try {
    const before = await readTraffic(site);
    await onBoth(`for data in /run/skein/replicated/*/data; do
      if [ -d $data ]; then dd if=/dev/urandom of=$data/large bs=${WRITE_BYTES} count=1 iflag=fullblock conv=fsync; fi
    done`);
    const after = await readTraffic(site);
    return {
      replicatedBytes: after.replicatedBytes - before.replicatedBytes,
      linkBytes: after.linkBytes - before.linkBytes,
    };
  } finally {
    await onBoth('kill -CONT $(systemctl show -P MainPID skein)');
  }
}

/** The writes of a pod pass the WireGuard link, also while both peers are stopped. */
async function assertReplicatesInWireGuard(site: Site): Promise<void> {
  for (const name of ['m1', 'm3'])
    await untilOn(site, name, 'nft list set ip skein wired-replicas', /elements/);
  // The doctor fails because of the zone that was switched off.
  await shows(site, 'skein doctor || true', /^(?![^]*unencrypted)[^]*peers answered/);
  // The clocks of the two VMs run at different rates, so a replica can time out on the other and reconnect. Only a
  // write that was replicated shows the path.
  const { linkBytes } = await eventually(
    () => writeWithoutPeers(site),
    ({ replicatedBytes }) => replicatedBytes >= WRITE_BYTES,
    EMULATED_HANG_MS,
  );
  assert.doesNotMatch(await site.machine('m3').readPeerLog(), /another program has changed/);
  assert.ok(linkBytes >= WRITE_BYTES, `${linkBytes} bytes passed the link`);
}

export async function movesReplicatedVolume(site: Site): Promise<void> {
  // The VM's one processor is too slow for three peers and DRBD.
  await site.machine('london').powerOff();
  await shows(site, `skein apply -f - ${writer('drbd', 'replicated')}`, /deployment/);
  // The idle VM's clock is minutes ahead by now.
  await site.machine('m3').run(`date --set @${(await site.machine('m1').run('date +%s')).trim()}`);
  await join(site, 'm3', '');
  await shows(site, 'skein logs deploy/drbd', /^m[13]\n\/dev\/drbd/);
  await untilOn(site, 'm3', 'cat /proc/drbd', /cs:Connected .* ds:UpToDate\/UpToDate/);
  await assertReplicatesInWireGuard(site);
  const node = `$(skein get pods -l app=drbd -o 'jsonpath={.items[0].spec.nodeName}')`;
  await shows(site, `skein cordon ${node}; skein delete pods -l app=drbd`, /deleted/);
  await shows(site, 'skein logs deploy/drbd', /^(m1\nm3|m3\nm1)\n\/dev\/drbd/);
}

/** Needs only the VMs m1 and m3. A visitor of m1 asks for a file on the volume while its machine, m3, reboots. */
export async function rebootsWithReplicatedVolume(site: Site): Promise<void> {
  const m1 = site.machine('m1');
  await m1.run(`${UNPACK}; ./skein install`);
  writeFileSync(`${site.laptopHome}/kubeconfig`, await m1.run('skein kubeconfig 2>/dev/null'));
  await equipWithSkein(site);
  await site.machine('m3').run(`date --set @${(await m1.run('date +%s')).trim()}`);
  await join(site, 'm3', '');
  const service = {
    image: 'busybox:uclibc',
    restart: 'always',
    init: true,
    command: ['sh', '-c', 'echo start >> /data/index.html; sync; exec httpd -f -h /data'],
    volumes: ['data:/data:nocopy'],
    'x-skein': { host: SITE_NAME, port: 80, tls: false, hold: '300s' },
  };
  const volumes = { data: { 'x-skein': { size: '32Mi', storage_class: 'replicated' } } };
  const project = { name: 'shop', services: { web: service }, volumes };
  writeFileSync(`${site.laptopHome}/compose.yaml`, JSON.stringify(project));
  await shows(site, 'skein deploy --timeout 20m', /1\/1 ready|no changes/);
  await untilOn(site, 'm3', 'cat /proc/drbd', /cs:Connected .* ds:UpToDate\/UpToDate/);
  await shows(
    site,
    'skein drain m1 --ignore-daemonsets --timeout 20m; skein uncordon m1',
    /uncordoned/,
  );
  await shows(site, 'skein get pods -n shop -o wide', /1\/1 .* m3 /);

  const { code, output } = await site.onLaptop(`export KUBECONFIG=kubeconfig; : > visiting
    while [ -e visiting ]; do
      curl -s -m 900 -o /dev/null -w '%{http_code}\n' -H 'Host: ${SITE_NAME}' http://${addressOf(0)}/ || true; sleep 1
    done > visits &
    trap 'rm visiting; wait; sort visits | uniq -c' EXIT
    skein machines reboot m3 --timeout 20m`);
  process.stdout.write(output);
  assert.equal(code, 0);
  assert.match(output, /^m3 rebooted$/m);
  assert.deepEqual(output.match(/(?<=^ +\d+ )\d{3}$/gm), ['200']);
}
