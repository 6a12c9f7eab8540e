// `skein create` for Services and Ingresses.

import { wrongUsage } from '../../shell/failure.ts';
import type { Fields, Maker, Order } from './maker-flags.ts';
import { givenFields, listed, neededText, numberOrText, pairsOf, portOf } from './maker-flags.ts';

const TYPES: Readonly<Record<string, string>> = {
  clusterip: 'ClusterIP',
  nodeport: 'NodePort',
  loadbalancer: 'LoadBalancer',
  externalname: 'ExternalName',
};

function portsOf({ args }: Order): readonly Fields[] {
  const nodePort = args.text('node-port');
  return listed(args, 'tcp').map((text) => {
    const [port = '', target = port] = text.split(':');
    return {
      name: text.replace(':', '-'),
      port: portOf(port, 'tcp'),
      protocol: 'TCP',
      targetPort: numberOrText(target),
      ...(nodePort === undefined ? {} : { nodePort: portOf(nodePort, 'node-port') }),
    };
  });
}

const service: Maker = {
  kind: 'service',
  aliases: ['svc'],
  types: Object.keys(TYPES),
  summary: 'Create a Service for the pods with the label app=NAME',
  usage: '--tcp PORT[:TARGET]',
  flags: {
    tcp: { value: 'PORT[:TARGET]', repeatable: true, help: 'its port and target port' },
    clusterip: { value: 'ADDRESS', help: 'clusterip: its address, or None for a headless one' },
    'node-port': { value: 'PORT', help: 'nodeport: the port on every node' },
    'external-name': { value: 'NAME', help: 'externalname: the DNS name that it is an alias of' },
  },
  examples: [
    'skein create service clusterip web --tcp 80:8080',
    'skein create service externalname db --external-name db.example.org',
  ],
  make: (order, type) => {
    const { args, command, name } = order;
    const clusterIP = args.text('clusterip');
    const ports = portsOf(order);
    if (ports.length === 0 && clusterIP !== 'None' && type !== 'externalname') {
      throw wrongUsage(`\`skein ${command}\` needs --tcp PORT[:TARGET].`);
    }
    const externalName = type === 'externalname' ? neededText(order, 'external-name') : undefined;
    return {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { labels: { app: name } },
      spec: givenFields({
        type: TYPES[type],
        selector: { app: name },
        ports: ports.length === 0 ? undefined : ports,
        clusterIP,
        externalName,
      }),
    };
  },
};

function backendOf(text: string, flag: string): Fields {
  const [, name, port] = /^([^:]+):([^:]+)$/.exec(text) ?? [];
  if (name === undefined || port === undefined) {
    throw wrongUsage(`--${flag} ${JSON.stringify(text)} does not name SERVICE:PORT.`);
  }
  const wanted = numberOrText(port);
  return {
    service: { name, port: typeof wanted === 'number' ? { number: wanted } : { name: wanted } },
  };
}

interface Rule {
  readonly host: string;
  readonly path: Fields;
  /** The TLS Secret's name. Undefined without TLS, and empty for the default certificate. */
  readonly secret: string | undefined;
}

/** Parses `HOST/PATH=SERVICE:PORT[,tls[=SECRET]]`. A path that ends in * includes everything below it. */
function ruleOf(text: string): Rule {
  const [, host, path, backend, tls] =
    /^([^/=]*)(\/[^=]*)=([^,]+)(?:,(tls(?:=.*)?))?$/.exec(text) ?? [];
  if (host === undefined || path === undefined || backend === undefined) {
    throw wrongUsage(`--rule ${JSON.stringify(text)} is not HOST/PATH=SERVICE:PORT[,tls=SECRET].`);
  }
  const isPrefix = path.endsWith('*');
  return {
    host,
    path: {
      path: isPrefix ? path.slice(0, -1) : path,
      pathType: isPrefix ? 'Prefix' : 'Exact',
      backend: backendOf(backend, 'rule'),
    },
    secret: tls?.slice('tls='.length),
  };
}

const ingress: Maker = {
  kind: 'ingress',
  aliases: ['ing'],
  summary: 'Create an Ingress that routes hosts and paths to Services',
  usage: '--rule HOST/PATH=SERVICE:PORT[,tls=SECRET]',
  flags: {
    rule: {
      value: 'RULE',
      repeatable: true,
      help: 'HOST/PATH=SERVICE:PORT[,tls=SECRET]; PATH* means all below',
    },
    class: { value: 'NAME', help: 'which ingress class serves it' },
    'default-backend': {
      value: 'SERVICE:PORT',
      help: 'the backend for requests that match no rule',
    },
    annotation: { value: 'KEY=VALUE', repeatable: true, help: 'an annotation' },
  },
  examples: ['skein create ingress web --rule "example.org/*=web:80"'],
  make: (order) => {
    const { args, command } = order;
    const rules = args.texts('rule').map((text) => ruleOf(text));
    const backend = args.text('default-backend');
    if (rules.length === 0 && backend === undefined) {
      throw wrongUsage(`\`skein ${command}\` needs --rule or --default-backend.`);
    }
    const hosts = [...new Set(rules.map(({ host }) => host))];
    const secrets = [...new Set(rules.flatMap(({ secret }) => secret ?? []))];
    return {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: givenFields({ annotations: pairsOf(order, 'annotation') }),
      spec: givenFields({
        ingressClassName: args.text('class'),
        defaultBackend: backend === undefined ? undefined : backendOf(backend, 'default-backend'),
        rules:
          rules.length === 0
            ? undefined
            : hosts.map((host) => ({
                ...(host === '' ? {} : { host }),
                http: { paths: rules.filter((rule) => rule.host === host).map(({ path }) => path) },
              })),
        tls:
          secrets.length === 0
            ? undefined
            : secrets.map((secretName) => ({
                hosts: hosts.filter(
                  (host) =>
                    host !== '' &&
                    rules.some((rule) => rule.host === host && rule.secret === secretName),
                ),
                ...(secretName === '' ? {} : { secretName }),
              })),
      }),
    };
  },
};

export const networkMakers: readonly Maker[] = [service, ingress];
