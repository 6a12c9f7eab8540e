// Workloads that no simulated user touches, so that every stop of their containers needs another cause.

import type { ObjectChange } from '../../actors/objects/objects.ts';
import type { ApiCall } from './api-client.ts';
import type { Cluster } from './cluster.ts';
import { writerSet } from './single-writers.ts';

const APPS = '/apis/apps/v1/namespaces/default';

export const steadyContainer = { name: 'main', image: 'none', command: ['simulate'] } as const;

/** `more` is added to the spec of its pods. */
export const createDeployment = (name: string, replicas: number, more: object = {}): ApiCall => ({
  method: 'POST',
  path: `${APPS}/deployments`,
  body: {
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: { containers: [steadyContainer], ...more },
      },
    },
  },
});

const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
const containerWithData = {
  ...steadyContainer,
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};

export const localWriterSet = `${writerSet}-local`;

/** A database: a StatefulSet of one pod with a `skein-local` claim. */
export const createLocalWriter: ApiCall = {
  method: 'POST',
  path: `${APPS}/statefulsets`,
  body: {
    metadata: { name: localWriterSet },
    spec: {
      serviceName: localWriterSet,
      selector: { matchLabels: { app: localWriterSet } },
      template: {
        metadata: { labels: { app: localWriterSet } },
        spec: {
          containers: [containerWithData],
        },
      },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM_SPEC }],
    },
  },
};

const COMPOSE_DATABASE = 'compose-db';

/** A database as Compose creates it: a `skein-local` claim, and a Deployment of one pod. */
export const createComposeDatabase: readonly ApiCall[] = [
  {
    method: 'POST',
    path: '/api/v1/namespaces/default/persistentvolumeclaims',
    body: { metadata: { name: COMPOSE_DATABASE }, spec: CLAIM_SPEC },
  },
  createDeployment(COMPOSE_DATABASE, 1, {
    containers: [containerWithData],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: COMPOSE_DATABASE } }],
  }),
];

/** The claims of both databases are never deleted, and never get another volume. */
export function checkDatabaseClaims(cluster: Cluster, wrong: (what: string) => void): void {
  const names = [COMPOSE_DATABASE, `data-${localWriterSet}-0`];
  cluster.onUp((_member, { objects: { view } }) => {
    view.watch(['PersistentVolumeClaim'], (change) => {
      const { key, object, previous } = change as ObjectChange<'PersistentVolumeClaim'>;
      if (!names.includes(key.name)) return;
      const { volumeName } = previous?.spec ?? {};
      if (object === undefined || object.metadata.deletionTimestamp !== undefined)
        wrong(`the claim ${key.name} was deleted`);
      else if (volumeName && volumeName !== object.spec?.volumeName)
        wrong(`the claim ${key.name} has lost its volume ${volumeName}`);
    });
  });
}
