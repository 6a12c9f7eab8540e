// The permission that the request of a button needs.

import { deepEqual, equal } from 'node:assert/strict';
import { permissionFor } from '../../../cli/dashboard/requests.ts';

describe('the permission for a request', () => {
  it('follows from its method and path', () => {
    const parts = (method: 'POST' | 'PATCH' | 'DELETE', path: string): string =>
      Object.values(permissionFor({ method, path })!).join('|');
    deepEqual(
      [
        parts('PATCH', '/apis/apps/v1/namespaces/shop/deployments/web/scale'),
        parts('POST', '/apis/batch/v1/namespaces/shop/jobs'),
        parts('DELETE', '/api/v1/namespaces/shop/pods/a?gracePeriodSeconds=0'),
        parts('DELETE', '/api/v1/namespaces/shop/pods'),
        parts('PATCH', '/api/v1/namespaces/shop'),
      ],
      [
        'patch|apps|shop|deployments|web|scale',
        'create|batch|shop|jobs||',
        'delete||shop|pods|a|',
        'deletecollection||shop|pods||',
        'patch|||namespaces|shop|',
      ],
    );
  });

  it('does not exist for a path that could leave the API or its namespace', () => {
    for (const path of [
      'https://example.org/api/v1/pods',
      '//example.org/api/v1/pods',
      '/\\example.org/api/v1/pods',
      '/ui/session',
      '/api/v1/namespaces/shop/../nodes',
      '/api/v1/namespaces/shop/%2e%2e/nodes',
      '/api/v1/namespaces/shop/services/a/proxy/admin',
    ]) {
      equal(permissionFor({ method: 'POST', path }), undefined, path);
    }
  });
});
