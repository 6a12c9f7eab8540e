// The name of the image that every peer builds for its own engine, so that Skein's own pods need no registry.

/** Has `sh` and `sleep` of the machine. Use it with `imagePullPolicy: Never`. */
export const BUILT_IN_IMAGE = 'skein.dev/built-in:1';
