// Preloaded into `skein`: signals its process group once it has sent a number of writes or SSH scripts.

const { subscribe } = require('node:diagnostics_channel');

const [signal, afterWrites] = process.env.OWNER_DISTURBANCE.split(' ');
/** For a script to reach its machine. */
const SSH_DELAY_MS = 100;
let writeCount = 0;

const disturb = () => {
  require('node:fs').writeSync(2, `[${signal}]\n`);
  process.kill(0, signal);
};
const isDue = () => ++writeCount === Number(afterWrites);

subscribe('http.client.request.start', ({ request: { method, path } }) => {
  const isReview = /^\/apis\/auth(entication|orization)\.k8s\.io\//.test(path);
  if (method !== 'GET' && !isReview && isDue()) setImmediate(disturb);
});
subscribe('child_process', ({ process: child }) =>
  child.once('spawn', () => {
    if (child.spawnfile === 'ssh' && isDue()) setTimeout(disturb, SSH_DELAY_MS).unref();
  }),
);
