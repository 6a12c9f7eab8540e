// The addresses of the dashboard's pages.

import { deepEqual, equal } from 'node:assert/strict';
import { aboutLink, objectLink, parseRoute } from '../../../cli/dashboard/route.ts';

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

  it('lead from the link of a notification to the best page for the object', () => {
    deepEqual(
      parseRoute('#/about/Deployment/shop/web'),
      parseRoute('#/workloads/shop/Deployment/web'),
    );
    deepEqual(parseRoute('#/about/Zone/-/paris'), { page: 'map' });
    deepEqual(parseRoute('#/about/Doctor/-/no%20quorum'), { page: 'now' });
    for (const subject of [
      { kind: 'Node', namespace: '', name: 'peer-1.example' },
      { kind: 'Secret', namespace: 'shop', name: 'key' },
      { kind: 'ClusterRole', namespace: '', name: 'skein:peer' },
    ]) {
      deepEqual(parseRoute(aboutLink(subject)), { page: 'about', subject });
    }
    for (const wrong of [
      'Node/-/..',
      'Node/-/a/b',
      'Node/-/a;b',
      'Node/../a',
      'node/-/a',
      'Node',
    ]) {
      deepEqual(parseRoute(`#/about/${wrong}`), { page: 'nowhere' });
    }
  });
});
