// Where Skein deliberately behaves otherwise than Docker. docs/reference/compose-differences.md gives the reasons.

export interface Difference {
  /** Skein's answers, by what is observed. */
  readonly answers: Readonly<Record<string, string>>;
  /** The words with which the guide lists it. */
  readonly listed: string;
  /** If it can do harm: what the deployment says about it, after the file and the line. */
  readonly warning?: RegExp;
}

/** By scenario. */
export const DIFFERENCES: Readonly<Record<string, readonly Difference[]>> = {
  exits: [
    {
      listed: 'A service that crashes is restarted',
      answers: { 'default-1 is restarted': 'yes', 'never-1 is restarted': 'yes' },
      warning: /never-1.restart has no effect: a container that fails is always restarted/,
    },
    {
      listed: 'A one-shot service does not run at each `up`',
      answers: { 'starts of a service with restart "no" after another up': '1' },
    },
  ],
  reboot: [
    {
      listed: 'After a reboot, a service without `restart` starts again',
      answers: { 'default starts again': 'yes' },
    },
  ],
  life: [
    {
      listed: 'A shutdown stops services in the reverse order of `depends_on`',
      answers: { 'a reboot stops the database last': 'yes' },
    },
  ],
  volumes: [
    {
      listed: 'Files outside volumes are lost in a crash',
      answers: { '/tmp is kept after a crash': 'no' },
    },
    {
      listed: 'Anonymous volumes outlast `down`',
      answers: {
        '/anonymous is kept after down and up': 'yes',
        '/image is kept after down and up': 'yes',
      },
    },
    {
      listed: 'A mounted folder is copied, and not shared',
      answers: { 'the folder gets what the service writes': 'no' },
      warning: /app.volumes\[4\] mounts .\/data, which becomes a volume/,
    },
  ],
  ports: [
    {
      listed: 'Published ports are not at `localhost`',
      answers: { 'a published port at 127.0.0.1': 'no' },
    },
    {
      listed: 'A port on `127.0.0.1` is not published',
      answers: { 'a loopback port at 127.0.0.1': 'no' },
      warning: /local.ports\[0\] is bound to 127.0.0.1, so it is not published/,
    },
  ],
  users: [
    {
      listed: 'With `user: NAME:GROUP`, the user keeps its other groups',
      answers: { group: '1200 1401 1400 1401 /home/app /tmp' },
    },
  ],
  limits: [
    {
      listed: '`pids_limit`',
      answers: { 'limited: limit of processes': 'fails' },
      warning: /limited.pids_limit is not supported/,
    },
  ],
  health: [
    {
      listed: 'A version that does not become healthy is rolled back',
      answers: { 'up succeeds with a version that is unhealthy': 'no', 'that version runs': 'no' },
    },
  ],
  updates: [
    {
      listed: 'A service that the file no longer has is removed',
      answers: { 'a service that the file has lost keeps running': 'no' },
    },
  ],
};
