// `skein why URL` behind a loopback server that responds as Cloudflare documents it.

import assert from 'node:assert/strict';
import { cloudflareFinding, isPublicSite } from '../../cli/health/cloudflare-check.ts';
import { createAuthority } from '../actors/api/certificates.ts';
import { webEar } from '../actors/zone/health/receivers/small-servers.ts';

describe("Cloudflare's proxy", () => {
  const RAY = { 'cf-ray': '1-FRA' };

  async function ruleFor(status: number, path: string, ray: object = RAY): Promise<unknown> {
    const authority = await createAuthority();
    const headers: Record<string, string> = { ...ray };
    const edge = await webEar(
      [{ status, headers }],
      await authority.issue('CN=edge', 'server', ['127.0.0.1']),
    );
    headers['location'] = `https://${edge.address}${path}`;
    try {
      const url = new URL(`https://${edge.address}/cart`);
      const finding = await cloudflareFinding(url, { ca: authority.certificate });
      assert.equal(edge.received.length, 1);
      return finding?.status.rule;
    } finally {
      edge.close();
    }
  }

  it('is named for the loop of the mode Flexible, and for a refused certificate', async () => {
    assert.equal(await ruleFor(308, '/cart'), 'cloudflare-loop');
    assert.equal(await ruleFor(526, '/'), 'cloudflare-certificate');
  });

  it("is not named for an ordinary redirect, or for another server's loop", async () => {
    assert.equal(await ruleFor(302, '/login'), undefined);
    assert.equal(await ruleFor(308, '/cart', {}), undefined);
  });

  it('is not looked for at addresses and private names', () => {
    const hosts = ['192.0.2.1', '[::1]', 'web', 'shop.example.org', 'web.shop.svc', 'a.test'];
    assert.deepEqual(
      hosts.filter((host) => isPublicSite(new URL(`https://${host}`))),
      [],
    );
  });
});
