// Measures `skein deploy` for a one-line change of examples/compose on three machines, next to the build alone.

import { prepareComposeSite, MACHINES, runOnLaptop } from '../acceptance/compose-site.ts';
import { startSite } from '../acceptance/site.ts';
import { currentArchive } from '../e2e/released-build.ts';

const ROUNDS = 5;

const site = await startSite(MACHINES, [await currentArchive()]);
const secondsFor = async (script: string): Promise<number> => {
  const startMs = performance.now();
  await runOnLaptop(site, script);
  return (performance.now() - startMs) / 1_000;
};
try {
  await prepareComposeSite(site);
  const [link] = /^https:\S+$/m.exec(
    await site.machine('m1').run('skein user invite dev --role admin'),
  )!;
  await runOnLaptop(
    site,
    `skein login ${link}; cp -r bin/examples/compose/. .; echo DB_PASSWORD=bench > .env`,
  );
  console.log(`first deployment: ${(await secondsFor('skein deploy')).toFixed(1)} s`);
  console.log('build alone   deploy with build   beyond the build   deploy without a change');
  for (let round = 0; round < ROUNDS; round++) {
    const build = await secondsFor(
      `echo '# a${round}' >> web/app.py; buildah build --layers --format=docker web`,
    );
    const deploy = await secondsFor(`echo '# b${round}' >> web/app.py; skein deploy`);
    const unchanged = await secondsFor('skein deploy');
    console.log(
      [build, deploy, deploy - build, unchanged]
        .map((one) => `${one.toFixed(1)} s`.padEnd(18))
        .join(''),
    );
  }
} finally {
  await site.close();
}
