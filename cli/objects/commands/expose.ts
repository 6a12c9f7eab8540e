// `skein expose KIND/NAME`: creates a Service for the pods of a workload or of another Service.

import { eachOf, namespaceFlag, type Command } from '../../shell/command.ts';
import {
  givenFields,
  namespaceOf,
  numberOrText,
  pairsOf,
  portOf,
  type Fields,
} from '../create/maker-flags.ts';
import { writeFlags, writeOptionsOf } from '../write-flags.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { objectsOf } from '../object-selection.ts';
import type { Found } from '../../output/object-output.ts';
import { fullName } from '../../client/resources.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Arguments } from '../../shell/flags.ts';
import { makeBuilt } from '../create/create-objects.ts';
import { askedByName } from '../selection-flags.ts';
import { fileFlags } from '../apply/file-flags.ts';

const NAME = 'expose';
const TYPES = ['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName'];
const PROTOCOLS = ['TCP', 'UDP', 'SCTP'];
const AFFINITIES = ['None', 'ClientIP'];

/** Finds one of the known values, ignoring case. Throws a usage error. */
function oneOf(args: Arguments, flag: string, known: readonly string[]): string | undefined {
  const given = args.text(flag);
  if (given === undefined) return undefined;
  const found = known.find((one) => one.toLowerCase() === given.toLowerCase());
  if (found !== undefined) return found;
  throw wrongUsage(`--${flag} ${given} is not one of ${known.join(', ')}.`);
}

interface Selector {
  readonly matchLabels?: Fields;
  readonly matchExpressions?: readonly unknown[];
}

/** A Service can only select by plain labels. Workloads that select by expressions need --selector. */
function selectorOf(args: Arguments, { resource, object }: Found): Fields {
  const given = pairsOf({ args, command: NAME }, 'selector');
  if (given !== undefined) return given;
  const name = fullName(resource, object.metadata?.name ?? '');
  const selector = object.spec?.['selector'] as (Selector & Fields) | undefined;
  const isPlain = ['Service', 'ReplicationController'].includes(resource.kind);
  const labels =
    resource.kind === 'Pod' ? object.metadata?.labels : isPlain ? selector : selector?.matchLabels;
  const hasExpressions = !isPlain && (selector?.matchExpressions ?? []).length > 0;
  if (labels !== undefined && Object.keys(labels).length > 0 && !hasExpressions) return labels;
  throw refused(
    `${name} has no equality-based selector that a Service could use. Specify one: --selector KEY=VALUE.`,
  );
}

interface Port {
  readonly port: number;
  readonly protocol?: string;
  readonly name?: string;
}

/** The ports that the object itself declares. */
function ownPorts({ resource, object }: Found): readonly Port[] {
  if (resource.kind === 'Service') return (object.spec?.['ports'] ?? []) as readonly Port[];
  const template = object.spec?.['template'] as ApiObject | undefined;
  const spec = resource.kind === 'Pod' ? object.spec : template?.spec;
  const containers = (spec?.['containers'] ?? []) as readonly {
    readonly ports?: readonly { readonly containerPort: number; readonly protocol?: string }[];
  }[];
  return containers
    .flatMap(({ ports = [] }) => ports)
    .map(({ containerPort, protocol }) => ({ port: containerPort, ...givenFields({ protocol }) }));
}

function portsOf(args: Arguments, found: Found): readonly Fields[] {
  const given = args.text('port');
  const ports = given?.split(',').map((text) => ({ port: portOf(text, 'port') }));
  const all: readonly Port[] = ports ?? ownPorts(found);
  if (all.length === 0) {
    const name = fullName(found.resource, found.object.metadata?.name ?? '');
    throw wrongUsage(`${name} declares no port: specify one with --port PORT.`);
  }
  const protocol = oneOf(args, 'protocol', PROTOCOLS);
  const target = args.text('target-port');
  return all.map((one, index) => ({
    ...(all.length === 1 ? {} : { name: `port-${index + 1}` }),
    port: one.port,
    protocol: protocol ?? one.protocol ?? 'TCP',
    targetPort: target === undefined ? one.port : numberOrText(target),
  }));
}

function serviceOf(args: Arguments, found: Found): ApiObject {
  const type = oneOf(args, 'type', TYPES);
  const labels = pairsOf({ args, command: NAME }, 'labels') ?? found.object.metadata?.labels;
  const address = args.text('external-ip');
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: args.text('name') ?? found.object.metadata?.name ?? '',
      ...namespaceOf({ args }),
      ...givenFields({ labels }),
    },
    spec: givenFields({
      selector: selectorOf(args, found),
      ports: portsOf(args, found),
      type,
      clusterIP: args.text('cluster-ip'),
      externalIPs: address === undefined ? undefined : [address],
      sessionAffinity: oneOf(args, 'session-affinity', AFFINITIES),
    }),
  };
}

export const exposeCommand: Command = {
  name: NAME,
  summary: 'Create a Service for the pods of a Deployment, a pod or another Service',
  usage: 'KIND/NAME [--port PORT] | -f FILE',
  flags: {
    port: { value: 'PORT', help: 'the port of the Service (default: those of the pods)' },
    'target-port': { value: 'PORT', help: 'the port of the pods, by number or name' },
    name: { value: 'NAME', help: 'the name of the Service (default: that of the object)' },
    type: { value: 'TYPE', help: 'ClusterIP (default), NodePort, LoadBalancer or ExternalName' },
    protocol: { value: 'NAME', help: 'TCP (default), UDP or SCTP' },
    selector: { value: 'KEY=VALUE,…', help: 'for pods with these labels' },
    labels: { short: 'l', value: 'KEY=VALUE,…', help: 'labels of the Service' },
    'cluster-ip': { value: 'ADDRESS', help: 'its address, or None for a headless one' },
    'external-ip': { value: 'ADDRESS', help: 'an external IP that also routes to the Service' },
    'session-affinity': { value: 'HOW', help: 'None (default) or ClientIP' },
    ...fileFlags,
    ...namespaceFlag,
    ...writeFlags,
  },
  asksPeer: true,
  examples: ['skein expose deploy/hello --port 80 --target-port 8080'],
  run: async (invocation) => {
    const { args } = invocation;
    const writeOptions = writeOptionsOf(invocation);
    const { client } = await invocation.session();
    const all = await askedByName(invocation);
    await eachOf(invocation, all, async (asked) => {
      const [found] = await objectsOf(client, asked);
      await makeBuilt(invocation.session, [serviceOf(args, found!)], writeOptions, 'exposed');
    });
  },
};
