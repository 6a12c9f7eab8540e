// A real S3 server on the laptop of a site: SeaweedFS, from conda-forge.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { skipBecause } from '../skip-because.ts';
import { runOnLaptop } from './compose-site.ts';
import { LAPTOP, serve, type Site } from './site.ts';

const ENDPOINT = `http://${LAPTOP}:8333`;
export const BUCKET = 's3://backups/skein';
const KEYS = 'AWS_ACCESS_KEY_ID=owner AWS_SECRET_ACCESS_KEY=secret-of-the-bucket';
/** A line for a script that uses the bucket. */
export const EXPORT_KEYS = `export ${KEYS} AWS_ENDPOINT_URL=${ENDPOINT}`;

/** The command that sends a signed request for a key below `BUCKET`. */
export const bucketRequest = (key: string, flags: string): string =>
  `curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u owner:secret-of-the-bucket -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' ${flags} '${ENDPOINT}/backups${key && `/skein/${key}`}'`;

export const needsBucketServer = (context: Mocha.Context): void =>
  skipBecause(
    context,
    'SeaweedFS',
    spawnSync('weed', ['version']).error &&
      'run scripts/install-test-packages.sh with micromamba in PATH',
  );

export async function startBucket(site: Site): Promise<void> {
  const directory = join(site.laptopHome, 'bucket');
  const flags = `-dir=/tmp -ip=${LAPTOP} -s3 -master.telemetry=false -master.volumeSizeLimitMB=1024 -volume.max=50`;
  // Its sockets have fixed names in /tmp, so servers of two sites would use each other's. The program may be there too.
  const inOwnTmp = `mount --bind ${directory} /tmp; exec /proc/self/fd/3 server ${flags}`;
  await site.startService(
    serve(
      site.laptopNetwork,
      `mkdir ${directory}; ${KEYS} exec unshare --mount sh -ec '${inOwnTmp}' 3<"$(command -v weed)"`,
      'S3 API Server',
      `${directory}.log`,
    ),
  );
  await runOnLaptop(site, bucketRequest('', '-X PUT --retry 8 --retry-all-errors'));
}
