// The build writes a CycloneDX software bill of materials (SBOM) that lists the bundled libraries.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

interface SbomComponent {
  readonly name: string;
  readonly version: string;
  readonly purl: string;
}

interface Sbom {
  readonly bomFormat: string;
  readonly metadata: { readonly component: SbomComponent };
  readonly components: readonly SbomComponent[];
}

const FOLDER: string = 'dist/program';

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));
const readSbom = (): Sbom => readJson(join(FOLDER, 'sbom.cdx.json')) as Sbom;

/** The npm packages that have code in a bundle, according to its source map. */
function readBundledPackages(sourceMap: string): readonly string[] {
  const { sources } = readJson(join(FOLDER, sourceMap)) as { sources: readonly string[] };
  return sources.flatMap(
    (path: string): string | readonly string[] =>
      /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [],
  );
}

describe('the software bill of materials', (): void => {
  it('describes this version of Skein in CycloneDX', (): void => {
    const { bomFormat, metadata } = readSbom();
    const { version } = readJson('package.json') as { version: string };
    assert.equal(bomFormat, 'CycloneDX');
    assert.equal(metadata.component.version, version);
  });

  it('lists every bundled library, and no build tool', (): void => {
    const listed: ReadonlySet<string> = new Set(readSbom().components.map(({ name }) => name));
    const bundled: readonly string[] = readdirSync(FOLDER)
      .filter((name: string): boolean => name.endsWith('.map'))
      .flatMap(readBundledPackages)
      // The source maps of some libraries name folders that are not packages.
      .filter((name: string): boolean => existsSync(join('node_modules', name)));
    assert.ok(bundled.includes('libp2p'));
    assert.deepEqual(new Set(bundled.filter((name) => !listed.has(name))), new Set());
    assert.ok(!listed.has('esbuild'));
  });

  it('identifies each library by a unique package URL', (): void => {
    const urls: readonly string[] = readSbom().components.map(({ purl }) => purl);
    assert.equal(new Set(urls).size, urls.length);
    for (const url of urls) assert.match(url, /^pkg:npm\/(%40[^/@]+\/)?[^/@]+@\d/);
  });
});
