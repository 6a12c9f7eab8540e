// `skein create` for Deployments, Jobs and CronJobs.

import { refused, wrongUsage } from '../../shell/failure.ts';
import type { ApiObject } from '../../client/watch.ts';
import {
  givenFields,
  neededText,
  portOf,
  type Fields,
  type Maker,
  type Order,
} from './maker-flags.ts';
import { collectionOf } from '../../client/any-kind.ts';

const imageFlag = { value: 'IMAGE', help: 'the image that it runs' };

/** For `registry:5000/team/web:1.2@sha256:…`, the container is called `web`. */
const containerName = (image: string): string =>
  image
    .replace(/@.*$/, '')
    .split('/')
    .at(-1)!
    .replace(/:.*$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-');

const deployment: Maker = {
  kind: 'deployment',
  aliases: ['deploy'],
  summary: 'Create a Deployment of one or more images',
  usage: '--image IMAGE [-- COMMAND…]',
  flags: {
    image: { ...imageFlag, repeatable: true },
    replicas: { short: 'r', value: 'N', help: 'how many pods (default: 1)' },
    port: { value: 'PORT', help: 'the port on which the container listens' },
  },
  examples: ['skein create deployment web --image nginx --replicas 3 --port 80'],
  make: (order) => {
    const { args, name } = order;
    neededText(order, 'image');
    const images = args.texts('image');
    if (images.length > 1 && args.rest.length > 0) {
      throw wrongUsage('A command after -- needs one --image, not several.');
    }
    const port = args.text('port');
    const more = givenFields({
      command: args.rest.length === 0 ? undefined : args.rest,
      ports: port === undefined ? undefined : [{ containerPort: portOf(port, 'port') }],
    });
    const labels = { app: name };
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { labels },
      spec: {
        replicas: args.count('replicas') ?? 1,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            containers: images.map((image) => ({ name: containerName(image), image, ...more })),
          },
        },
      },
    };
  },
};

function jobSpec({ args, name }: Order, image: string, restartPolicy: string): Fields {
  const command = args.rest.length === 0 ? {} : { command: args.rest };
  return { template: { spec: { containers: [{ name, image, ...command }], restartPolicy } } };
}

/** The Job that a CronJob would start now. The CronJob becomes its owner. */
async function jobOfCronJob({ invocation }: Order, from: string): Promise<ApiObject> {
  const [kind = '', name = ''] = from.split('/');
  const { client, resources, namespace } = await invocation.session();
  const resource = name ? (await resources()).named(kind) : undefined;
  if (resource?.kind !== 'CronJob') {
    throw wrongUsage(`--from ${JSON.stringify(from)} is not cronjob/NAME.`);
  }
  const owner = await collectionOf(client, resource, namespace).get(name);
  const { metadata, spec } = (owner.spec?.['jobTemplate'] ?? {}) as ApiObject;
  if (owner.metadata?.uid === undefined) throw refused(`${from} has no uid.`);
  return {
    metadata: {
      ...givenFields({ labels: metadata?.labels }),
      annotations: { 'cronjob.kubernetes.io/instantiate': 'manual', ...metadata?.annotations },
      ownerReferences: [
        {
          apiVersion: 'batch/v1',
          kind: 'CronJob',
          name,
          uid: owner.metadata.uid,
          controller: true,
        } as never,
      ],
    },
    ...givenFields({ spec }),
  };
}

const job: Maker = {
  kind: 'job',
  summary: 'Create a Job, from an image or from a CronJob',
  usage: '--image IMAGE [-- COMMAND…] | --from cronjob/NAME',
  flags: {
    image: imageFlag,
    from: { value: 'cronjob/NAME', help: 'use the Job template of this CronJob' },
  },
  examples: [
    'skein create job once --image busybox -- date',
    'skein create job now --from cronjob/backup',
  ],
  make: async (order) => {
    const from = order.args.text('from');
    const typed = { apiVersion: 'batch/v1', kind: 'Job' };
    if (from === undefined) {
      return { ...typed, spec: jobSpec(order, neededText(order, 'image'), 'Never') };
    }
    if (order.args.text('image') === undefined && order.args.rest.length === 0) {
      return { ...typed, ...(await jobOfCronJob(order, from)) };
    }
    throw wrongUsage('--from takes the image and the command from the CronJob: omit them.');
  },
};

const RESTARTS = ['OnFailure', 'Never'];

const cronJob: Maker = {
  kind: 'cronjob',
  aliases: ['cj'],
  summary: 'Create a CronJob',
  usage: '--image IMAGE --schedule WHEN [-- COMMAND…]',
  flags: {
    image: imageFlag,
    schedule: { value: 'WHEN', help: 'minute, hour, day, month, weekday: "0 3 * * *"' },
    restart: {
      value: 'WHEN',
      help: 'restart policy: OnFailure (default) or Never',
    },
  },
  examples: ['skein create cronjob backup --image busybox --schedule "0 3 * * *" -- date'],
  make: (order) => {
    const restart = order.args.text('restart') ?? RESTARTS[0]!;
    if (!RESTARTS.includes(restart)) {
      throw wrongUsage(`--restart ${restart} is not one of ${RESTARTS.join(', ')}.`);
    }
    const spec = jobSpec(order, neededText(order, 'image'), restart);
    return {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      spec: {
        schedule: neededText(order, 'schedule'),
        jobTemplate: { metadata: { name: order.name }, spec },
      },
    };
  },
};

export const workloadMakers: readonly Maker[] = [deployment, job, cronJob];
