// Small Compose projects, and what a user can observe of them. Docker's answers are in docker-answers.json.

import { addressOf } from '../site.ts';
import { STAND_IN_REGISTRY } from '../stand-in-images.ts';
import type { Project, Scenario } from './observation.ts';

const UP = 'compose up -d';
const imageNamed = (name: string): string => `${STAND_IN_REGISTRY}/${name}`;
/** Compose would interpolate the script's variables. */
const sh = (script: string): readonly string[] => ['sh', '-c', script.replaceAll('$', '$$$$')];

const WAIT = 'while :; do sleep 0.2; done';
const IDLE = { image: 'busybox:uclibc', restart: 'always', command: sh(`trap exit TERM; ${WAIT}`) };
const server = (port: number): object => ({
  ...IDLE,
  command: sh(
    `mkdir -p /www; echo served > /www/index.html; httpd -p ${port} -h /www; trap exit TERM; ${WAIT}`,
  ),
});
const fetch = (address: string): string => `timeout 3 wget -qO- http://${address}`;

/** A volume that all services of a scenario share, and that the service `probe` reads. */
const LOG = { volumes: ['log:/log'] };
const WITH_LOG = { volumes: { log: {} } };
const PROBE = { probe: { ...IDLE, ...LOG } };

/** Counts its starts, exits with 0 at SIGTERM, and exits with the code in a file once that appears. */
const exiting = (name: string, more: object = {}): object => ({
  image: 'busybox:uclibc',
  ...LOG,
  command:
    sh(`trap 'exit 0' TERM; echo >> /log/${name}; until [ -s /log/${name}.exit ]; do sleep 0.2; done
    code=$(cat /log/${name}.exit); rm /log/${name}.exit; exit $code`),
  ...more,
});
const once = (name: string, more: object = {}): object => ({
  image: 'busybox:uclibc',
  ...LOG,
  command: sh(`echo >> /log/${name}`),
  ...more,
});
const startsOf = ({ inside }: Project, name: string): Promise<string> =>
  inside('probe', `wc -l < /log/${name}`);
const untilStarts = ({ until }: Project, name: string, count: number): Promise<void> =>
  until('probe', `[ $(wc -l < /log/${name}) -ge ${count} ]`);

/** Lets the service `clock` exit and restart twice. Any other service would have restarted once in that time. */
async function outlastRestarts(project: Project): Promise<void> {
  for (let round = 0; round < 2; round++) {
    const starts = Number(await startsOf(project, 'clock'));
    await project.inside('probe', 'echo 1 > /log/clock.exit');
    await untilStarts(project, 'clock', starts + 1);
  }
}
const CLOCK = { clock: exiting('clock', { restart: 'always' }) };

const exits: Scenario = async (project) => {
  const { define, run, inside, observe } = project;
  const cases = [
    ...['default', 'on-failure', 'always', 'unless-stopped'].flatMap((policy) =>
      [0, 1].map((code) => ({
        name: `${policy}-${code}`,
        code,
        more: policy === 'default' ? {} : { restart: policy },
      })),
    ),
    { name: 'server-0', code: 0, more: { expose: [80] } },
    { name: 'never-1', code: 1, more: { expose: [80], restart: 'no' } },
  ];
  define(
    {
      ...PROBE,
      ...CLOCK,
      ...Object.fromEntries(cases.map(({ name, more }) => [name, exiting(name, more)])),
      job: once('job', { restart: 'no' }),
    },
    WITH_LOG,
  );
  await run(UP);
  for (const { name } of cases) await untilStarts(project, name, 1);
  await inside(
    'probe',
    cases.map(({ name, code }) => `echo ${code} > /log/${name}.exit`).join(';'),
  );
  await outlastRestarts(project);
  for (const { name } of cases)
    observe(`${name} is restarted`, (await startsOf(project, name)) !== '1');
  observe('starts of a service with restart "no"', await startsOf(project, 'job'));
  await run(UP);
  await outlastRestarts(project);
  observe('starts of default-0 after another up', await startsOf(project, 'default-0'));
  observe('starts of a service with restart "no" after another up', await startsOf(project, 'job'));
};

const reboot: Scenario = async (project) => {
  const { define, run, inside, observe } = project;
  const services = {
    always: exiting('always', { restart: 'always' }),
    default: exiting('default'),
    finished: once('finished'),
  };
  define(
    { ...PROBE, ...CLOCK, ...services, stopped: exiting('stopped', { restart: 'unless-stopped' }) },
    WITH_LOG,
  );
  await run(UP);
  await untilStarts(project, 'stopped', 1);
  await run('compose stop stopped');
  await outlastRestarts(project);
  const starts = Number(await startsOf(project, 'clock'));
  await inside('probe', 'echo kept > /log/data');
  await project.reboot();
  await untilStarts(project, 'clock', starts + 1);
  await outlastRestarts(project);
  for (const name of [...Object.keys(services), 'stopped'])
    observe(`${name} starts again`, (await startsOf(project, name)) !== '1');
  observe("a volume's data", await inside('probe', 'cat /log/data'));
};

const volumes: Scenario = async (project) => {
  const { define, write, run, inside, until, publish, observe } = project;
  await publish('volumes:1', {
    files: `for path in image named anonymous nocopy; do mkdir -m 750 $path; echo first > $path/file; chown -R 999:999 $path; done`,
    config: { Volumes: { '/image': {} } },
  });
  write('data/file', 'from the folder\n');
  write('settings.conf', 'one');
  write('word.txt', 'secret');
  await run('chown -R 999:999 data; chmod 750 data');
  const version = (VERSION: string): void =>
    define(
      {
        ...PROBE,
        app: exiting('app', {
          image: imageNamed('volumes:1'),
          restart: 'always',
          environment: { VERSION },
          secrets: ['word'],
          volumes: [
            ...LOG.volumes,
            'named:/named',
            'nocopy:/nocopy:nocopy',
            '/anonymous',
            './data:/bound',
            './absent:/absent',
            './settings.conf:/settings.conf:ro',
          ],
        }),
      },
      { volumes: { log: {}, named: {}, nocopy: {} }, secrets: { word: { file: 'word.txt' } } },
    );
  const paths = ['image', 'named', 'anonymous', 'bound', 'absent', 'tmp'];
  const observeKept = async (event: string): Promise<void> => {
    await until('app', 'true');
    for (const path of paths)
      observe(
        `/${path} is kept after ${event}`,
        (await inside('app', `cat /${path}/written`)) !== 'fails',
      );
  };
  version('1');
  await run(UP);
  for (const path of ['image', 'named', 'anonymous', 'bound'])
    observe(
      `/${path} starts with`,
      await inside('app', `echo $(cat /${path}/file; stat -c '%u:%g %a' /${path} /${path}/file)`),
    );
  observe('/nocopy starts with', await inside('app', 'ls -A /nocopy'));
  observe(
    'a secret',
    await inside('app', `echo $(cat /run/secrets/word; stat -Lc ' %u:%g' /run/secrets/word)`),
  );
  observe(
    'a read-only file can be written',
    (await inside('app', 'echo > /settings.conf')) !== 'fails',
  );
  await inside('app', paths.map((path) => `echo > /${path}/written`).join(';'));
  observe(
    'the folder gets what the service writes',
    await project.succeeds('test -e data/written'),
  );
  await inside('probe', 'echo 1 > /log/app.exit');
  await untilStarts(project, 'app', 2);
  await observeKept('a crash');
  version('2');
  write('settings.conf', 'two');
  await run(UP);
  await observeKept('an update');
  observe('a changed file after an update', await inside('app', 'cat /settings.conf'));
  await run(`compose down; ${UP}`);
  await observeKept('down and up');
};

const names: Scenario = async ({ define, run, inside, until, observe }) => {
  define(
    {
      client: { ...IDLE, networks: ['front'] },
      my_web: {
        ...server(9000),
        container_name: 'box',
        networks: { front: { aliases: ['www.internal'] } },
      },
      named: {
        ...server(80),
        hostname: 'alias',
        extra_hosts: ['far=198.51.100.7'],
        networks: ['front', 'back'],
      },
      hidden: { ...server(80), networks: ['back'] },
      bound: {
        ...IDLE,
        command: sh(
          `mkdir /www; echo served > /www/index.html; until httpd -p $(ping -c1 bound | sed -n 's/^PING.*(\\(.*\\)).*/\\1/p'):80 -h /www; do sleep 1; done; trap exit TERM; ${WAIT}`,
        ),
        networks: ['front'],
      },
    },
    { networks: { front: {}, back: {} } },
  );
  await run(UP);
  await until('client', fetch('my_web:9000'));
  await until('named', fetch('hidden'));
  await until('bound', 'pidof httpd');
  for (const address of [
    'my_web:9000',
    'box:9000',
    'www.internal:9000',
    'alias',
    'hidden',
    'bound',
    'names-named-1',
  ])
    observe(`${address} responds`, (await inside('client', fetch(address))) === 'served');
  observe('hostname', await inside('named', 'hostname'));
  observe('an extra host', await inside('named', 'grep far /etc/hosts | cut -f1'));
  observe(
    'its own name is its own address',
    await inside('bound', `ping -c1 -W1 bound | grep -qF "($(hostname -i))" && echo yes`),
  );
};

const ports: Scenario = async ({ define, run, until, succeeds, observe }) => {
  define({
    web: { ...server(80), ports: ['8143:443', '8180:80'] },
    local: { ...server(80), ports: ['127.0.0.1:8181:80'] },
    client: IDLE,
  });
  await run(UP);
  await until('client', `${fetch(`${addressOf(0)}:8180`)} && ${fetch('local')}`);
  const accepts = (host: string, port: number): Promise<boolean> =>
    succeeds(
      `timeout 3 bash -c 'exec 3<>/dev/tcp/${host}/${port}; printf "GET / HTTP/1.0\r\n\r\n" >&3; grep served <&3'`,
    );
  observe("a published port at the machine's address", await accepts(addressOf(0), 8180));
  observe('a published port at 127.0.0.1', await accepts('127.0.0.1', 8180));
  observe("a loopback port at the machine's address", await accepts(addressOf(0), 8181));
  observe('a loopback port at 127.0.0.1', await accepts('127.0.0.1', 8181));
};

const users: Scenario = async ({ define, run, inside, publish, observe }) => {
  await publish('users:1', {
    files: String.raw`mkdir etc; printf 'root:x:0:0::/root:/bin/sh\napp:x:1200:1300::/home/app:/bin/sh\nother:x:1201:1301::/:/bin/sh' > etc/passwd
      printf 'root:x:0:\napp:x:1300:\nother:x:1301:\nmedia:x:1400:app\naudio:x:1401:\n' > etc/group`,
    config: { User: 'other', WorkingDir: '/tmp' },
  });
  const settings = {
    image: {},
    name: { user: 'app' },
    group: { user: 'app:audio' },
    number: { user: '1200' },
    unknown: { user: '4000:4001' },
    added: { user: 'app', group_add: ['audio', '77'] },
    root: { user: 'root' },
  };
  define(Object.fromEntries(
    Object.entries(settings).map(([name, more]) => [
      name,
      { ...IDLE, image: imageNamed('users:1'), ...more },
    ]),
  ));
  await run(UP);
  // Of the service's own process, since `exec` may get other groups.
  const identity = `awk '/^(Uid|Gid)/ { print $2 } /^Groups/ { for (i = 2; i <= NF; i++) print $i | "sort -nu" }' /proc/1/status`;
  for (const name of Object.keys(settings))
    observe(name, await inside(name, `echo $(${identity}) $HOME $PWD`));
};

const limits: Scenario = async ({ define, run, inside, observe }) => {
  define({
    plain: IDLE,
    limited: {
      ...IDLE,
      mem_limit: '64m',
      cpus: 0.5,
      pids_limit: 50,
      shm_size: '16m',
      ulimits: { nofile: 2_000 },
      read_only: true,
      tmpfs: ['/scratch:size=8m'],
      cap_drop: ['ALL'],
      cap_add: ['CHOWN'],
      sysctls: { 'net.ipv4.tcp_syncookies': '0' },
      security_opt: ['no-new-privileges'],
    },
  });
  await run(UP);
  const cgroup = (first: string, second: string): string =>
    `cat /sys/fs/cgroup/${first} || cut -d' ' -f1 /sys/fs/cgroup/${second}`;
  const size = (path: string): string => `df -k ${path} | awk 'END { print $2 }'`;
  const common = {
    privileges: `echo $(grep -E '^(CapEff|NoNewPrivs|Seccomp):' /proc/1/status)`,
    'size of /dev/shm': size('/dev/shm'),
    'writing to /': 'touch /file && echo works',
    'lowest port without root': 'cat /proc/sys/net/ipv4/ip_unprivileged_port_start',
  };
  const own = {
    memory: cgroup('memory/memory.limit_in_bytes', 'memory.max'),
    cpu: cgroup('cpu/cpu.cfs_quota_us', 'cpu.max'),
    'limit of processes': `[ "$(${cgroup('pids/pids.max', 'pids.max')})" = 50 ] && echo applies`,
    'limit of open files': '[ $(ulimit -n) = 2000 ] && echo applies',
    'size of a tmpfs': size('/scratch'),
    sysctl: 'cat /proc/sys/net/ipv4/tcp_syncookies',
  };
  for (const [what, script] of Object.entries(common))
    observe(`plain: ${what}`, await inside('plain', script));
  for (const [what, script] of Object.entries({ ...common, ...own }))
    observe(`limited: ${what}`, await inside('limited', script));
};

const signals: Scenario = async (project) => {
  const { define, run, inside, publish, observe } = project;
  await publish('signals:1', { config: { StopSignal: 'SIGUSR1' } });
  const trapping = (name: string, more: object = {}): object => ({
    ...IDLE,
    ...LOG,
    command: sh(
      `for one in TERM USR1 USR2; do trap "sleep 1; echo $one > /log/${name}.signal; exit" $one; done; echo >> /log/${name}; ${WAIT}`,
    ),
    ...more,
  });
  const services = {
    plain: trapping('plain'),
    image: trapping('image', { image: imageNamed('signals:1') }),
    file: trapping('file', { stop_signal: 'SIGUSR2' }),
    init: trapping('init', { init: true }),
  };
  define(
    { ...PROBE, ...services, deaf: { ...IDLE, command: sh(WAIT), stop_grace_period: '1s' } },
    WITH_LOG,
  );
  await run(UP);
  for (const name of Object.keys(services)) await untilStarts(project, name, 1);
  for (const name of ['plain', 'init'])
    observe(
      `${name} has PID 1`,
      (await inside(name, 'grep -q trap /proc/1/cmdline && ! grep -q init /proc/1/comm')) !==
        'fails',
    );
  await run(`compose stop deaf ${Object.keys(services).join(' ')}`);
  for (const name of Object.keys(services))
    observe(`${name} is stopped with`, await inside('probe', `cat /log/${name}.signal`));
  observe(
    'a service that ignores the signal is killed',
    (await inside('deaf', 'true')) === 'fails',
  );
};

const health: Scenario = async (project) => {
  const { define, run, inside, until, succeeds, publish, observe } = project;
  const SECOND_NS = 1e9;
  await publish('health:1', {
    config: {
      Healthcheck: {
        Test: ['CMD-SHELL', 'test -e /log/slow.ready'],
        Interval: SECOND_NS,
        Retries: 60,
      },
    },
  });
  const checked = (test: string): object => ({
    healthcheck: { test, interval: '1s', retries: 2, start_period: '30s' },
  });
  const services = {
    ...PROBE,
    ...CLOCK,
    web: {
      ...server(80),
      ...LOG,
      ...checked(`echo >> /log/checks; ${fetch('web')} && ! test -e /log/sick`),
    },
    slow: {
      ...IDLE,
      ...LOG,
      image: imageNamed('health:1'),
      command: sh(`sleep 6; touch /log/slow.ready; trap exit TERM; ${WAIT}`),
    },
    after: {
      ...IDLE,
      ...LOG,
      command: sh(`ls /log > /tmp/seen; trap exit TERM; ${WAIT}`),
      depends_on: { slow: { condition: 'service_healthy' }, web: { condition: 'service_healthy' } },
    },
    worker: { ...IDLE, image: imageNamed('health:1') },
  };
  define(services, WITH_LOG);
  observe('a check of its own name passes', await succeeds(UP));
  await until('after', 'test -s /tmp/seen');
  observe(
    "a dependency's HEALTHCHECK is awaited",
    (await inside('after', 'grep slow.ready /tmp/seen')) !== 'fails',
  );
  await inside('web', 'touch /tmp/same /log/sick; : > /log/checks');
  await untilStarts(project, 'checks', 6);
  await outlastRestarts(project);
  observe('an unhealthy service is reachable', (await inside('probe', fetch('web'))) === 'served');
  observe('an unhealthy service is restarted', (await inside('web', 'ls /tmp/same')) === 'fails');
  await inside('probe', 'rm /log/sick');
  await run(`until ${UP}; do :; done`);
  define(
    {
      ...services,
      probe: {
        ...PROBE.probe,
        environment: { VERSION: '2' },
        healthcheck: { test: 'false', interval: '1s', retries: 1 },
      },
    },
    WITH_LOG,
  );
  observe('up succeeds with a version that is unhealthy', await succeeds(UP));
  observe('that version runs', (await inside('probe', 'echo $VERSION')) === '2');
};

const updates: Scenario = async (project) => {
  const { define, run, inside, succeeds, publish, observe } = project;
  const release = (version: string): Promise<void> =>
    publish('moving:latest', { config: { Env: ['PATH=/bin', `RELEASE=${version}`] } });
  const services = (app: object = {}): object => ({
    ...PROBE,
    app: exiting('app', { image: imageNamed('moving:latest'), restart: 'always', ...app }),
    other: exiting('other', { restart: 'always' }),
  });
  const releaseAfter = async (script: string): Promise<string> => {
    await run(script);
    return inside('app', 'echo $RELEASE');
  };
  await release('1');
  define({ ...services(), extra: IDLE }, WITH_LOG);
  await run(UP);
  await release('2');
  observe('a moved tag after up', await releaseAfter(UP));
  observe('a moved tag after down and up', await releaseAfter(`compose down; ${UP}`));
  observe('a moved tag after pull', await releaseAfter('compose pull'));
  observe('a moved tag after pull and restart', await releaseAfter('compose restart app'));
  observe('a moved tag after pull and up', await releaseAfter(UP));
  await release('3');
  define({ ...services({ pull_policy: 'always' }), extra: IDLE }, WITH_LOG);
  observe('a moved tag with pull_policy always', await releaseAfter(UP));
  observe('starts of an unchanged service', await startsOf(project, 'other'));
  const starts = await startsOf(project, 'app');
  define({ ...services({ image: imageNamed('moving:typo') }), extra: IDLE }, WITH_LOG);
  observe('up succeeds with a mistyped tag', await succeeds(UP));
  observe(
    'the service then runs undisturbed',
    (await startsOf(project, 'app')) === starts && (await inside('app', 'echo $RELEASE')) === '3',
  );
  define(services(), WITH_LOG);
  await run(UP);
  define({ ...services(), extra: IDLE }, WITH_LOG);
  observe(
    'a service that the file has lost keeps running',
    (await inside('extra', 'true')) !== 'fails',
  );
};

const life: Scenario = async (project) => {
  const { define, run, inside, observe } = project;
  /** A dependency that is stopped at the same time notes its stop first. */
  const stopping = (name: string, seconds: number, more: object = {}): object => ({
    ...IDLE,
    ...LOG,
    command: sh(
      `trap 'sleep ${seconds}; echo ${name} >> /log/stops; exit' TERM; hostname >> /log/${name}; ${WAIT}`,
    ),
    ...more,
  });
  const services = {
    db: stopping('db', 0),
    app: stopping('app', 1, { depends_on: ['db'] }),
    front: stopping('front', 2, { depends_on: ['app'] }),
  };
  const seeds = {
    seed: once('seed', { depends_on: ['db'] }),
    'exposed-seed': once('exposed-seed', { expose: [80], restart: 'on-failure' }),
  };
  define({ ...PROBE, ...CLOCK, ...services, ...seeds }, WITH_LOG);
  await run(UP);
  for (const name of ['front', ...Object.keys(seeds)]) await untilStarts(project, name, 1);
  const takeStops = (): Promise<string> => inside('probe', 'echo $(cat /log/stops); rm /log/stops');
  const all = Object.keys(services).join(' ');

  await run(`compose restart db`);
  await untilStarts(project, 'db', 2);
  await takeStops();
  await run(`compose stop ${all}`);
  observe('the order of stop', await takeStops());
  await run(`compose start ${all}`);
  await untilStarts(project, 'front', 2);
  await outlastRestarts(project);
  await project.reboot();
  await untilStarts(project, 'db', 4);
  observe('a reboot stops the database last', (await takeStops()).endsWith('db'));
  await outlastRestarts(project);
  observe(
    'host names after restart, start and a reboot',
    await inside('probe', 'sort -u /log/db | wc -l'),
  );
  for (const name of Object.keys(seeds))
    observe(`starts of ${name}`, await startsOf(project, name));
  await run(`compose down; ${UP} probe`);
  observe('the order of down', await takeStops());
};

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  exits,
  volumes,
  names,
  ports,
  users,
  limits,
  signals,
  health,
  updates,
  reboot,
  life,
};
