// The addresses of the dashboard's pages.

import { deepEqual, equal } from 'node:assert/strict';
import { objectLink, parseRoute } from '../../../cli/dashboard/route.ts';

describe('the addresses of the dashboard', () => {
  it('lead to the object that they were made for, and nowhere outside the API', () => {
    const link = objectLink('Deployment', 'shop', 'web')!;
    equal(link, '#/object/apis/apps/v1/namespaces/shop/deployments/web');
    deepEqual(parseRoute(`${link}?edit`), {
      page: 'object',
      path: link.slice('#/object'.length),
      query: new URLSearchParams('edit'),
    });
    equal(objectLink('Unknown', 'shop', 'key'), undefined);
    for (const wrong of ['#/object//example.org/api/', '#/object/ui/', '#/nothing']) {
      deepEqual(parseRoute(wrong), { page: 'nowhere' });
    }
  });
});
