// Findings as the server lists them. Their type is the server's, so a change of it breaks the dashboard's tests.

import type {
  FindingObject,
  FindingStatus,
  Subject,
} from '../../../actors/objects/health/finding.ts';

export const subject = (kind: string, name: string, namespace = 'shop'): Subject => ({
  kind,
  namespace,
  name,
});

export const finding = (
  about: Subject,
  title: string,
  more: Partial<FindingStatus> = {},
): FindingObject => ({
  metadata: {
    name: `${about.kind}.${about.name}`.toLowerCase(),
    ...(about.namespace !== '' && { namespace: about.namespace }),
  },
  status: {
    subject: about,
    rule: 'test',
    impact: 'outage',
    title,
    evidence: [],
    affects: [],
    remedies: [],
    ...more,
  },
});

/** A finding with every part, about the Deployment `cart` in `shop`. */
export const crashFinding = (since: string): FindingObject =>
  finding(subject('Deployment', 'cart'), 'cart in shop is crashing', {
    since,
    isAlerting: true,
    cause: 'the container main has exited with code 1 seven times since the last rollout',
    evidence: [
      {
        label: 'Last log lines',
        lines: ['connecting to postgres://db:5433/shop', 'FATAL: connection refused'],
      },
    ],
    affects: [
      { ...subject('Ingress', 'shop'), text: 'Ingress shop answers 503: /cart has no endpoint' },
    ],
    remedies: [
      {
        text: 'roll back to the previous revision, which was ready',
        command: 'skein rollout undo deploy/cart -n shop',
        request: {
          label: 'Roll back',
          method: 'PATCH',
          path: '/apis/apps/v1/namespaces/shop/deployments/cart',
          contentType: 'application/json-patch+json',
          body: [
            { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'cart:1.3' },
          ],
        },
      },
      {
        text: 'correct its configuration',
        command: 'skein edit deploy/cart -n shop',
        edit: subject('Deployment', 'cart'),
      },
    ],
  });
