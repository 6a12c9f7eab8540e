// Workloads that no simulated user touches, so that every stop of their containers needs another cause.

import type { ApiCall } from './api-client.ts';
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
          containers: [
            { ...steadyContainer, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
        },
      ],
    },
  },
};
