// The replication lag of a geo-replicated volume, while a pod rewrites incompressible data, over a link with a delay.
//
//   node dist/tests/bench/geo-lag.bench.js [--megabytes 10] [--round-trip 40] [--seconds 90]
//
// Two installed machines are two zones, and reach each other only through a proxy that delays each byte. The lag is what
// `skein move` reports. Needs what the acceptance tests need.

import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { moveStatus } from '../acceptance/order-checks.ts';
import { addressOf, startSite, type Site } from '../acceptance/site.ts';
import { createService } from '../containerd/service-process.ts';
import { currentArchive } from '../e2e/released-build.ts';
import { eventually } from '../until.ts';
import { median } from './consensus/contender.ts';

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '10' },
    'round-trip': { type: 'string', default: '40' },
    seconds: { type: 'string', default: '90' },
  },
});

const NAMES = ['paris', 'london'];
const proxyOf = (index: number): string => addressOf(100 + index);
const WARM_UP_MS = 20_000;

/** Each second, overwrites the next of 60 files with random bytes. Prints the number of files so far. */
const WRITER = `n=0; while sleep 1 & do
  dd if=/dev/urandom of=/data/$((n % 60)) bs=1000000 count=${options.megabytes} iflag=fullblock conv=notrunc,fsync 2>/dev/null
  echo $((n = n + 1)); wait
done`;

const writer = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'writer' },
  spec: {
    selector: { matchLabels: { app: 'writer' } },
    template: {
      metadata: { labels: { app: 'writer' } },
      spec: {
        containers: [
          {
            name: 'dd',
            image: 'busybox:uclibc',
            command: ['sh', '-c', WRITER],
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: {
          storageClassName: 'geo-replicated',
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: `${Number(options.megabytes) * 150}M` } },
        },
      },
    ],
  },
};

async function install(site: Site): Promise<void> {
  const paris = site.machine('paris');
  for (const [index, name] of NAMES.entries()) {
    await site.onLaptop(`ip address add ${proxyOf(index)}/24 dev site`);
    const proxy = [
      resolve('dist/tests/e2e/zones/slow-road.js'),
      proxyOf(index),
      addressOf(index),
      '7460',
    ];
    const command = [
      ...site.laptopNetwork,
      'sh',
      '-c',
      'exec "$@" >&2',
      'sh',
      process.execPath,
      ...proxy,
      String(Number(options['round-trip']) / 2),
    ];
    await site.startService(
      createService({ command, readyLine: 'open', logFile: join(site.laptopHome, `${name}.log`) }),
    );
    const token =
      index === 0 ? '' : await paris.run(`skein token create --new-zone ${name} 2>/dev/null`);
    const zone = index === 0 ? `--zone ${name}` : `${proxyOf(0)} --token ${token.trim()}`;
    await site.machine(name).run(`apt-get update -qq; apt-get install -qqy btrfs-progs
      tar -xzf skein-*.tar.gz --strip-components=1; ./skein install ${zone} --announce ${proxyOf(index)}:7460`);
  }
  await paris.run(
    `skein spread shop; skein apply -n shop -f - <<'EOF'\n${JSON.stringify(writer)}\nEOF`,
  );
}

const site = await startSite(NAMES, [await currentArchive()]);
try {
  await install(site);
  const lagSeconds = async (): Promise<number | undefined> =>
    (await moveStatus(site, 'london'))?.standbys[0]?.lagSeconds;
  const written = async (): Promise<number> =>
    Number(options.megabytes) *
    Number(await site.machine('paris').run('skein logs -n shop writer-0 --tail 1'));
  await eventually(lagSeconds, (lag) => lag !== undefined);
  await delay(WARM_UP_MS);
  const [before, startMs, lags] = [await written(), performance.now(), [] as number[]];
  while (performance.now() - startMs < Number(options.seconds) * 1_000) {
    lags.push((await lagSeconds()) ?? Infinity);
    await delay(300);
  }
  const megabytesPerSecond =
    Math.round(((await written()) - before) / ((performance.now() - startMs) / 10_000)) / 10;
  const roundTrip = /(\d+) ms$/m.exec(await site.machine('paris').run('skein zones'))?.[1];
  const figures = {
    megabytesPerSecond,
    roundTripMs: Number(roundTrip),
    medianLagSeconds: median(lags),
    mostLagSeconds: Math.max(...lags),
  };
  console.log(
    JSON.stringify({ bench: 'geo-lag', load: loadavg()[0], samples: lags.length, ...figures }),
  );
} finally {
  await site.close();
}
