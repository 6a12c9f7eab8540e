// The usual socket paths of container engines, in a file of their own so that finding one does not load the client.

/** The containerd that `skein install` starts where the machine's own cannot run pods. */
export const PRIVATE_ENGINE_SOCKET = '/run/skein-containerd/containerd.sock';

/** The default sockets of containerd and CRI-O. */
export const DEFAULT_SOCKETS = [
  '/run/containerd/containerd.sock',
  '/run/crio/crio.sock',
  '/run/k3s/containerd/containerd.sock',
  PRIVATE_ENGINE_SOCKET,
] as const;
