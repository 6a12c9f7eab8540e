// Compose projects on which Skein and Docker Compose must agree.

import type { ProjectRequest } from '../../cli/compose/read/read-project.ts';

export interface ComposeCase extends Partial<ProjectRequest> {
  /** File contents by their path in the project's folder. */
  readonly texts: Readonly<Record<string, string>>;
}

const file = (text: string, others: ComposeCase['texts'] = {}): ComposeCase => ({
  texts: { 'compose.yaml': text, ...others },
});

/** A project whose one service has these keys, in flow style. */
const web = (keys: string, rest = '', others: ComposeCase['texts'] = {}): ComposeCase =>
  file(`services:\n  web: { image: nginx, ${keys} }\n${rest}`, others);

const named = (image: string): string => `services: { web: { image: "${image}" } }`;

const commands = (texts: readonly string[]): ComposeCase => {
  const services = texts.map((command, index) => [`s${index}`, { image: 'a', command }] as const);
  return file(JSON.stringify({ services: Object.fromEntries(services) }));
};

const PROFILES = file(`
services:
  web: { image: a, depends_on: { db: { condition: service_started }, debug: { condition: service_started, required: false } } }
  db: { image: a, volumes: ["data:/data"] }
  debug: { image: a, profiles: [debug], networks: [tools] }
  seed: { image: a, profiles: [setup], depends_on: [db, migrate] }
  migrate: { image: a, profiles: [setup, other] }
  unrelated: { image: a, profiles: [setup] }
volumes: { data: , unused: }
networks: { tools: }`);

const SYNTAX: Readonly<Record<string, ComposeCase>> = {
  ports:
    web(`ports: [80, "81", "8080:80", "53:53/udp", "9-11:19-21", "98-101", "7000-7010:70", "127.0.0.1:1:2",
    "127.0.0.1::3", "[::1]:4:5", "::1:6:7", ":8", "0:9", "12/SCTP", "8080:80", 22:22, { target: "13", published: 14 },
    { target: 15, published: "1-2", host_ip: "::", mode: host, name: n, app_protocol: http, protocol: udp }],
    expose: [1, "1", "2-3/udp"]`),
  volumes: web(
    `volumes: [/anonymous/, /a, "data:/b:ro", "data:/c:nocopy", "./x:/d:ro,z", "../y/:/e//f/:rshared", "~/z:/g", ".:/h:cached",
    "/etc/x/:/i:rw", "./old:/j", "./new:/j", 'C:\\data:/k', "data:/z:Z", { type: bind, source: x, target: /l/ },
    { type: bind, source: x, target: /m, bind: { create_host_path: false } }, { type: bind, source: x, target: /q, bind: {} },
    { type: tmpfs, target: /n, tmpfs: { size: 1m, mode: 01777 } }, { type: image, source: a, target: /p, image: { subpath: s } },
    { type: volume, source: data, target: /o, read_only: "true", volume: { subpath: s, nocopy: false, labels: [a=b] } },
    "outer:/r", "old:/s", "bound:/t"], tmpfs: "/tmp:size=1m"`,
    `volumes:
  data: { labels: [a, b=c] }
  outer: { external: true }
  old: { external: { name: older } }
  bound: { driver: local, driver_opts: { o: bind, device: ./d, size: 1 } }`,
  ),
  commands: commands([
    '',
    ' a  b\tc\n',
    `sh -c "echo 'a b' \\"c\\""`,
    `a 'b\\c' d\\ e "" ''`,
    `a"b c"'d e'f`,
    'a && b',
    'a; b',
    'a | b',
    'a 2>b',
    'a b>c',
    'a $$(b c) `d e`',
    'a #b',
    String.raw`a "b\nc\td" e\nf \\ "\x"`,
    'a "(b)" é',
    'a \\\n b',
  ]),
  'null and empty values':
    web(`command: null, entrypoint: [], environment: {}, labels: [], ports: [], user: "", init: false,
    tty: false, scale: 0, mem_limit: 0, healthcheck: {}, deploy: {}, networks: [], dns: "", logging: {}`),
  scalars:
    web(`environment: { A: yes, B: true, C: 1.10, D: 0755, E: 0x10, F: 1_000, G: 123456789012345678, H: , I: "", J: 1e3,
    K: !!str 010, L: no, M: 12:30, SET: , __proto__: x }, labels: { a: , b: 1, c: false }, sysctls: [a=1], annotations: [a, b=c=d]`),
  'numbers and booleans as strings':
    web(`privileged: "yes", read_only: "TRUE", tty: on, init: "false", cpus: "0.1", cpu_shares: "2",
    oom_score_adj: "-5", pids_limit: "-1", group_add: [1, a], ulimits: { nproc: "3", nofile: { soft: "1", hard: 2 }, memlock: -1 },
    attach: "false", cpu_percent: 5, pull_policy: if_not_present`),
  'sizes and durations':
    web(`mem_limit: 1.5g, mem_reservation: 10MiB, memswap_limit: -1, shm_size: "64 mb", mem_swappiness: 1,
    stop_grace_period: 90s, healthcheck: { test: curl -f x, interval: 1.5h, timeout: 1500us, start_period: 1d10s, start_interval: 0s, retries: "0" }`),
  deploy:
    web(`deploy: { replicas: "2", mode: replicated, labels: [a=b], placement: { constraints: [a==b], max_replicas_per_node: 1 },
    resources: { limits: { cpus: "0.50", memory: 50M, pids: 3 }, reservations: { cpus: 1, devices: [{ capabilities: [gpu] }, { capabilities: [a], count: 2 }] } },
    restart_policy: { condition: any, delay: 60s, max_attempts: 0, window: 100ms }, update_config: { parallelism: 0, delay: 0s, monitor: 61s, max_failure_ratio: 0.3 } }, scale: 2`),
  build: file(`
services:
  a: { build: . }
  b: { build: { dockerfile_inline: "FROM a", args: [A=1, SET, UNSET], labels: [a=b], shm_size: 1k, ssh: [default], no_cache: "true" } }
  c: { build: "https://example.org/a.git#main" }
  d: { build: { context: ~/d, additional_contexts: [a=../a, "b=docker-image://b", "c=service:a"], secrets: [s], extra_hosts: ["a:1.1.1.1"], sbom: true } }
secrets: { s: { environment: SET } }`),
  'secrets and configs': web(
    `secrets: [a, { source: b, target: t, mode: 0440, uid: "1" }, { source: c, mode: "600" }], configs: [a, { source: b, target: /b }, c]`,
    `secrets: { a: { file: a.txt }, b: { environment: SET }, c: { external: true, name: n }, unused: { file: u } }
configs: { a: { content: "$$a $SET" }, b: { environment: SET }, c: { file: ~/c } }`,
  ),
  networks: file(`
services:
  a: { image: a, networks: [front, default] }
  b: { image: a, networks: { front: { aliases: [x, x], priority: 1 }, back: {}, outer: } }
  c: { image: a, network_mode: host }
networks:
  front: { internal: "true", enable_ipv6: false, ipam: { config: [{ subnet: 10.0.0.0/24 }] } }
  back:
  outer: { external: true }
  default: { name: mine }`),
  'hosts and devices': file(`
services:
  a: { image: a, extra_hosts: ["b:1.1.1.1", "a=[::1]", "c:::1", "d=1.1.1.1,2.2.2.2"], devices: [/dev/a, "/dev/b:/dev/c", "/dev/d:/dev/e:r"], gpus: all }
  b: { image: a, extra_hosts: { a: 1.1.1.1, b: ["::2", 2.2.2.2] }, dns: 1.1.1.1, dns_search: a, logging: { options: { a: 1 } } }`),
  'hooks and watches':
    web(`post_start: [{ command: a "b c", environment: [A=1, B] }], pre_stop: [{ command: [a], privileged: "true" }],
    pre_start: [{ command: a }], develop: { watch: [{ path: src, action: rebuild, ignore: a }] }`),
  'rare keys': web(
    `blkio_config: { weight: 1 }, storage_opt: { size: 1G }, cgroup: host, credential_spec: { file: a }, external_links: [a],
    stop_signal: SIGINT, use_api_socket: true, device_cgroup_rules: [a], dns_opt: ["a:1"], ulimits: { core: { soft: 1, hard: 1 } }`,
    '  other: { provider: { type: a, options: { a: 1, b: [c] } } }',
  ),
  'implicit dependencies': file(`
services:
  a: { image: a, links: ["b:alias", c], volumes_from: ["d:ro", "container:x"], depends_on: { c: { condition: service_healthy, restart: "true", required: "\${R:-false}" } } }
  b: { image: a, network_mode: "service:c", ipc: "service:d" }
  c: { image: a, pid: "service:d" }
  d: { image: a }`),
  anchors: file(`
version: "3.8"
x-a: &a { image: a, restart: always, environment: &env { A: 1 }, x-empty: { list: [], zero: 0 } }
x-b: &b { image: b, user: b }
services:
  a.b: { restart: "no", <<: [*a, *b] }
  x-c: { <<: *b, environment: { <<: *env, B: $SET } }`),
};

const VARIABLES: Readonly<Record<string, ComposeCase>> = {
  interpolation:
    web(`command: ["$SET", "\${SET}x", "$UNSET", "$$SET", "$$$SET", "$ 5$", "$1", "\${EMPTY:-d}", "\${EMPTY-d}", "\${UNSET-d}",
    "\${SET:+a}", "\${EMPTY:+a}", "\${EMPTY+a}", "\${UNSET+a}", "\${SET:?m}", "\${EMPTY?m}", "\${UNSET:-\${EMPTY:-\${SET}}}-\${SET}", "\${UNSET:-{a}}b}",
    "\${SET:-\${UNSET:?m}}", "\${UNSET:-a:-b$$}", "$COMPOSE_PROJECT_NAME", "\${UNSET:-{}}", "\${UNSET:-a{b}"],
    labels: { $SET: a }, environment: [$SET=a, SET, UNSET, EMPTY], scale: "\${N:-2}"`),
  'env files': web(
    'env_file: [a.env, { path: none, required: false }, sub/b.env, { path: raw, format: raw }], environment: { OWN: own, C: , Z: }, label_file: l, labels: { a: own }',
    '',
    {
      '.env': 'DOT=dot\nSET=ignored\nZ=${DOT}$SET',
      'a.env': String.raw`# comment
export A = 1 # comment
B=a#b
C=c
D="a\nb\t\"c\" \$A \\ \x $A $DOT $OWN" # comment
E='$A \n \'b\''
F="one
two"
G: yaml
SET
UNSET
H=
I= # comment
a.b-c[0]=  x y
OWN=file
J="a" K=b
L=$$A é
M=a"b"
`,
      'sub/b.env': 'A=2\nN=$A$B',
      raw: '# comment\n R="a" $A # b \nSET\n',
      l: 'a=1\nb="$a"\n',
    },
  ),
  '--env-file': {
    ...file(named('$A$B$C'), { '.env': 'C=c', a: 'A=1\nB=1', b: 'B=2$A' }),
    envFiles: ['a', 'b'],
  },
  COMPOSE_ENV_FILES: {
    ...file(named('$A$B'), { a: 'A=1', b: 'B=2' }),
    environment: { COMPOSE_ENV_FILES: 'a,b' },
  },
  COMPOSE_DISABLE_ENV_FILE: {
    ...file(named('a$A'), { '.env': 'A=1' }),
    environment: { COMPOSE_DISABLE_ENV_FILE: '1' },
  },
};

const DISCOVERY: Readonly<Record<string, ComposeCase>> = {
  'file precedence': {
    texts: {
      'docker-compose.yaml': named('a'),
      'docker-compose.yml': named('b'),
      'compose.override.yaml': 'name: Other.Name',
    },
  },
  'a parent folder': {
    ...file(named('$A$B'), { '.env': 'A=1\nB=1', 'sub/.env': 'A=2' }),
    directory: 'sub',
  },
  COMPOSE_FILE: {
    texts: {
      '.env': 'COMPOSE_FILE=My_App.1/a.yml:b.yml',
      'My_App.1/.env': 'A=1',
      'My_App.1/a.yml': named('$A'),
      'b.yml': 'services: { web: { build: x } }',
    },
  },
  '-f': {
    texts: {
      '.env': 'A=1',
      'sub/.env': 'B=2',
      'sub/compose.yaml': named('$A$B'),
      'sub/compose.override.yml': named('no'),
    },
    files: ['sub/compose.yaml'],
  },
  '--project-directory': {
    ...file('services: { web: { build: "./$A" } }', { 'sub/.env': 'A=1' }),
    files: ['compose.yaml'],
    projectDirectory: 'sub',
  },
  COMPOSE_PROJECT_NAME: web('', 'name: a', { '.env': 'COMPOSE_PROJECT_NAME=b' }),
  'an interpolated name': web('', 'name: a-$SET'),
  '-p': { ...web('', 'name: a', { '.env': 'COMPOSE_PROJECT_NAME=b' }), projectName: 'c' },
  'no profile': PROFILES,
  '--profile': { ...PROFILES, profiles: ['debug'], environment: { COMPOSE_PROFILES: 'setup' } },
  'all profiles': { ...PROFILES, profiles: ['*'] },
  COMPOSE_PROFILES: { ...PROFILES, environment: { COMPOSE_PROFILES: 'debug, other' } },
  'a named service': { ...PROFILES, services: ['web'] },
  'a named service with a profile': { ...PROFILES, services: ['seed'] },
  'faults in an inactive service': file(
    'services: { a: { image: a }, b: { profiles: [p], env_file: none, volumes: ["vv:/v"] } }',
  ),
};

const MERGING: Readonly<Record<string, ComposeCase>> = {
  'an override file': web(
    `command: a b, entrypoint: a, environment: [A=1, B=1, C=1], labels: { a: 1 }, ports: ["80:80", 81], volumes: ["./a:/a:ro", "./b:/b"], dns: 1.1.1.1,
    cap_add: [A], healthcheck: { test: [CMD, a], retries: 1 }, logging: { driver: a, options: { a: b } }, build: ./a, user: a, security_opt: [a],
    depends_on: { db: { condition: service_healthy, required: false } }, networks: { n: { aliases: [a] } }, secrets: [s], extra_hosts: { a: 1.1.1.1 },
    ulimits: { nofile: 1 }, devices: ["/dev/a:/dev/x"], expose: [1]`,
    '  db: { image: a }\nnetworks: { n: { ipam: { config: [{ subnet: 10.0.0.0/24 }] } }, m: }\nsecrets: { s: { file: s } }',
    {
      'compose.override.yaml': `
services:
  db:
  web: { command: [c], entrypoint: null, environment: { B: 2, C: }, labels: [b=2], ports: ["80:80", "82:80"], volumes: ["./c:/a/"], dns: [2.2.2.2],
    cap_add: [A, B], healthcheck: { test: b }, logging: { driver: b }, build: { target: t }, user: , security_opt: [a, b],
    depends_on: { db: { restart: true } }, networks: [n, m], secrets: [{ source: s, uid: "1" }], extra_hosts: ["a=2.2.2.2"],
    ulimits: { nofile: { soft: 1, hard: 2 } }, devices: ["/dev/b:/dev/x"], expose: }
networks: { n: { ipam: { config: [{ subnet: 10.0.0.0/24, gateway: 10.0.0.1 }] } } }`,
    },
  ),
  'tags and documents': file(`
services:
  web: { image: a, ports: [80], environment: { A: 1, B: 1 }, labels: [a=1], build: ., volumes: [/aa] }
  gone: { image: a }
---
services:
  web:
    ports: !override [81]
    environment: { A: !reset null }
    labels: !override { b: 2 }
    build: !reset
    volumes: !reset []
    user: !reset a
  gone: !reset
---
services: { web: { ports: [82] } }`),
  extends: file(
    `
services:
  a: { extends: b, environment: [A=a], ports: !override [1] }
  b: { extends: { file: lib/base.yml, service: base }, environment: { B: b }, volumes: ["./own:/own"] }
  c: { extends: { service: b }, build: !reset null, image: c, depends_on: [a] }
  d: !override { extends: { file: lib/base.yml, service: plain } }`,
    {
      'lib/base.yml': `
services:
  base: { extends: { file: ../deep/root.yml, service: root }, build: ., env_file: e, volumes: ["./x:/x", "./y:/own"], ports: [2] }
  plain: { build: { target: t } }`,
      'lib/e': 'E=$SET',
      'deep/root.yml': 'services: { root: { volumes: ["./r:/r"], environment: [A=root, R=$SET] } }',
    },
  ),
  include: file(
    `
include: [one/compose.yaml, { path: [two/a.yml, two/b.yml], env_file: two.env, project_directory: elsewhere }]
services: { web: { image: "a$A", depends_on: [one, two] }, one: { user: mine }, more: { extends: three } }`,
    {
      'one/compose.yaml':
        'name: no\nx-no: 1\ninclude: [../three.yml]\nservices: { one: { build: {}, image: "$A$SET", environment: [A], volumes: ["vv:/v", "./x:/x"] } }\nvolumes: { vv: }',
      'one/.env': 'A=1\nSET=no',
      'two/a.yml': 'services: { two: { build: ./$A } }',
      'two/b.yml': 'services: { two: { user: b } }',
      'two.env': 'A=2',
      'elsewhere/empty': '',
      'three.yml': 'services: { three: { build: . } }',
    },
  ),
};

export const ACCEPTED_CASES = { ...SYNTAX, ...VARIABLES, ...DISCOVERY, ...MERGING };

const BAD_KEYS = [
  'imgae: a',
  'image: b',
  'ports: 80',
  'ports: ["1:2:3"]',
  'ports: [70000]',
  'ports: ["1-2:1-3"]',
  'ports: [80/http]',
  'ports: [{ published: 1 }]',
  'ports: [{ target: 1, host_ip: a }]',
  'volumes: ["data:/a"]',
  'volumes: ["./a::ro"]',
  'volumes: ["./a:/b:ro:z"]',
  'volumes: [{ type: bind, target: /a }]',
  'volumes: [/tmp], tmpfs: /tmp',
  'networks: [a]',
  'secrets: [a]',
  'configs: [a]',
  'depends_on: [a]',
  'depends_on: [web]',
  'links: [a]',
  'network_mode: host, networks: [default]',
  'environment: [{ A: 1 }]',
  'environment: ["A =1"]',
  'environment: { A: [] }',
  'environment: ',
  'user: 1000',
  'user: "${A"',
  'user: "${A B}"',
  'user: "${EMPTY:?}"',
  'user: *none',
  'tty: maybe',
  'scale: -1',
  'mem_limit: 1x',
  'stop_grace_period: "10"',
  'command: a "b',
  'command: a (b)',
  'healthcheck: { test: [a] }',
  'scale: 2, container_name: aa',
  'scale: 1, deploy: { replicas: 2 }',
  'cpus: 1, deploy: { resources: { limits: { cpus: 2 } } }',
  'build: { dockerfile: a, dockerfile_inline: b }',
  'extra_hosts: [a]',
  'devices: ["a:b:c:d"]',
  'env_file: none',
  'label_file: none',
  'extends: web',
  'extends: none',
  'extends: { file: none, service: a }',
  'pull_policy: sometimes',
];

export const REFUSED_CASES: Readonly<Record<string, ComposeCase>> = {
  ...Object.fromEntries(BAD_KEYS.map((keys) => [keys, web(keys)])),
  'an empty file': file(''),
  'a list': file('- a'),
  'neither image nor build': file('services: { web: { user: a } }'),
  'an invalid service name': file('services: { "a b": { image: a } }'),
  'a dependency cycle': web('depends_on: [db]', '  db: { image: a, links: [web] }'),
  'a dependency in another profile': web('depends_on: [db]', '  db: { image: a, profiles: [p] }'),
  'an include cycle': web('', 'include: [a.yml]', { 'a.yml': 'include: [compose.yaml]' }),
  'a secret with two sources': web('', 'secrets: { a: { file: a, environment: A } }'),
  'a config without a source': web('', 'configs: { a: {} }'),
  'an external volume with a driver': web('', 'volumes: { a: { external: true, driver: a } }'),
  'an unclosed quote in .env': web('', '', { '.env': 'A="a\n' }),
  'a space in a name in .env': web('', '', { '.env': 'A B=1\n' }),
  'an invalid project name': { ...web(''), projectName: 'Shop' },
  'a missing --env-file': { ...web(''), envFiles: ['none'] },
  'an unknown service': { ...web(''), services: ['none'] },
};
