// The name of the image that every peer builds for its own engine, so that Skein's own pods need no registry.

/** The image contains the machine's `sh` and `sleep`. Use it with `imagePullPolicy: Never`. */
export const BUILT_IN_IMAGE = 'skein.dev/built-in:1';
