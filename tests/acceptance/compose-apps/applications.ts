// The 24 Compose applications, each with the settings that its own instructions ask for.

export interface Application {
  /** The folder in the conformance cases. */
  readonly name: string;
  /** The shell commands of the instructions, in the project's folder. */
  readonly setUp?: string;
  /** Files of the project's repository that the copy lacks, and files that the user is told to write. */
  readonly files?: Readonly<Record<string, string>>;
  /** Flags before the verb of `skein compose`. */
  readonly flags?: string;
  /** The service that users open, and its published port or its `x-skein.host`. */
  readonly entrance: readonly [service: string, portOrHost: number | string];
  /** The services that do a task and end. */
  readonly tasks?: readonly string[];
  /** A service in the host's network, and the port of `localhost` to which its configuration sends requests. */
  readonly usesLoopback?: readonly [service: string, port: number];
  /** The refusals of its first deployments, each with the commands that do what it says. */
  readonly steps?: readonly (readonly [refusal: RegExp, script: string])[];
  /** The application does not work, and its check ends with this error. */
  readonly failure?: RegExp;
}

/** The stand-ins check that their configuration is there, and do not parse it. */
const CONFIGURATION = '# configuration\n';

const override = (service: string, keys: object): string =>
  JSON.stringify({ services: { [service]: keys } });

/** For a project whose instructions ask for a reverse proxy of the user's own. */
const behindProxy = (service: string, host: string): string =>
  override(service, { 'x-skein': { host } });

type Step = NonNullable<Application['steps']>[number];

const clientAddress = (service: string): Step => [
  /x-skein: \{ client_address: true \}/,
  `sed -i '0,/^  ${service}:$/s//&\\n    x-skein: { client_address: true }/' compose.yaml`,
];

function privileged(namespace: string): Step {
  const label = `skein label namespace ${namespace} --overwrite pod-security.kubernetes.io/enforce=privileged`;
  return [new RegExp(RegExp.escape(label)), label];
}

const WEB_PORTS: readonly Application[] = [
  { name: 'miniflux', entrance: ['miniflux', 80] },
  { name: 'firefly', setUp: 'mv database.env .db.env', entrance: ['app', 80] },
  {
    name: 'ghost',
    files: {
      'caddy/Caddyfile': CONFIGURATION,
      'mysql-init/create-multiple-databases.sh': '#!/bin/sh\n',
    },
    entrance: ['caddy', 443],
  },
  {
    name: 'pihole',
    steps: [clientAddress('pihole'), privileged('pihole')],
    entrance: ['pihole', 80],
  },
  {
    name: 'zulip',
    files: {
      Dockerfile: 'FROM ubuntu\n',
      'compose.override.yaml': JSON.stringify({
        secrets: Object.fromEntries(
          ['postgres', 'memcached', 'rabbitmq', 'redis', 'email']
            .map((name) => `zulip__${name}_password`)
            .concat('zulip__secret_key')
            .map((name) => [name, { environment: name.toUpperCase() }]),
        ),
      }),
    },
    steps: [clientAddress('zulip')],
    entrance: ['zulip', 443],
  },
  {
    name: 'nextcloud',
    setUp: 'echo POSTGRES_PASSWORD=secret >> db.env',
    files: {
      'web/nginx.conf': CONFIGURATION,
      'compose.override.yaml': behindProxy('web', 'cloud.example.org'),
    },
    entrance: ['web', 'cloud.example.org'],
  },
  {
    name: 'plausible',
    files: {
      'clickhouse/clickhouse-config.xml': CONFIGURATION,
      'clickhouse/clickhouse-user-config.xml': CONFIGURATION,
      'docker-compose.override.yml': behindProxy('plausible', 'plausible.example.org'),
    },
    entrance: ['plausible', 'plausible.example.org'],
  },
  {
    name: 'searxng',
    files: { Caddyfile: CONFIGURATION, 'searxng/settings.yml': CONFIGURATION },
    entrance: ['caddy', 443],
    steps: [
      [
        /isolate: true.*or open the project with `false`/,
        `printf '\\nx-skein: { isolate: false }\\n' >> docker-compose.yaml`,
      ],
      privileged('searxng'),
    ],
    usesLoopback: ['caddy', 8080],
    // Caddy cannot listen on 0.0.0.0:443 in the host's network, because the peer has that port on a loopback address.
    // On a busy machine it runs for long enough that `up` succeeds, and a later check of Caddy fails.
    failure: /caddy failed: its container keeps exiting|key: 'caddy'|exec caddy-.*127.0.0.1:8080/,
  },
];

const PORT_3000: readonly Application[] = [
  { name: 'umami', entrance: ['umami', 3000] },
  { name: 'docmost', entrance: ['docmost', 3000] },
  { name: 'karakeep', entrance: ['web', 3000] },
  { name: 'langfuse', entrance: ['langfuse-web', 3000] },
  {
    name: 'linkwarden',
    setUp: `sed -i -E 's/^(POSTGRES_PASSWORD|NEXTAUTH_SECRET)=/&secret/' .env`,
    entrance: ['linkwarden', 3000],
  },
  { name: 'kuma', entrance: ['uptime-kuma', 3001] },
];

const PORT_8080: readonly Application[] = [
  { name: 'erpnext', entrance: ['frontend', 8080], tasks: ['configurator', 'create-site'] },
  { name: 'zammad', entrance: ['zammad-nginx', 8080], tasks: ['zammad-init'] },
  { name: 'n8n', files: { 'init-data.sh': '#!/bin/sh\n' }, entrance: ['n8n', 5678] },
  {
    name: 'mattermost',
    setUp: `for name in config data logs plugins client/plugins bleve-indexes; do mkdir -p volumes/app/mattermost/$name; done
      chown -R 2000:2000 volumes/app/mattermost`,
    files: {
      'docker-compose.without-nginx.yml': override('mattermost', {
        ports: ['8065:8065', '8443:8443/udp', '8443:8443/tcp'],
      }),
    },
    flags: '-f docker-compose.yml -f docker-compose.without-nginx.yml',
    entrance: ['mattermost', 8065],
  },
  {
    name: 'weblate',
    files: {
      'docker-compose.override.yml': override('weblate', {
        ports: ['8081:8080'],
        environment: { WEBLATE_SITE_DOMAIN: 'weblate.example.org:8081' },
      }),
    },
    entrance: ['weblate', 8081],
  },
];

const PORTS_8000_AND_9000: readonly Application[] = [
  {
    name: 'netbox',
    files: {
      'configuration/configuration.py': CONFIGURATION,
      'configuration/ldap/ldap_config.py': CONFIGURATION,
      'docker-compose.override.yml': override('netbox', { ports: ['8000:8080'] }),
    },
    entrance: ['netbox', 8000],
  },
  {
    name: 'taiga',
    files: { 'taiga-gateway/taiga.conf': CONFIGURATION },
    entrance: ['taiga-gateway', 9000],
  },
  { name: 'listmonk', entrance: ['app', 9000] },
  { name: 'paperless', entrance: ['webserver', 8000] },
  { name: 'penpot', entrance: ['penpot-frontend', 9001] },
];

/** Applications of different groups publish different ports, so they can run at the same time. */
export const APPLICATION_GROUPS: readonly (readonly Application[])[] = [
  WEB_PORTS,
  PORT_3000,
  PORT_8080,
  PORTS_8000_AND_9000,
];
