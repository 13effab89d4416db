/** The parts of an image reference, such as `registry.example:5000/shop/cart:2@sha256:…`. */
export interface ImageReference {
  /** Everything before the tag and digest, as it is written. */
  name: string;
  tag: string | undefined;
  digest: string | undefined;
  /** The host, in lower case. It defaults to `docker.io`. */
  registry: string;
  /** `name` without Docker Hub's optional prefixes, so that it is the same for all spellings. */
  repository: string;
  /** The path between the host and `baseName`, such as `shop/`. It can be empty. */
  folder: string;
  /** The last part of the path, such as `cart`. */
  baseName: string;
}

/**
 * Splits an image reference without validating it. Anything but a string counts as an empty reference.
 *
 * @see https://pkg.go.dev/github.com/distribution/reference for the grammar.
 */
export function parseImage(image: unknown): ImageReference {
  const [tagged = '', digest] = (typeof image === 'string' ? image : '').split('@');
  // A colon before the last slash belongs to the host.
  const tag = /:([^/:]+)$/.exec(tagged)?.[1];
  const name = tag === undefined ? tagged : tagged.slice(0, -tag.length - 1);
  const repository = name.replace(/^(?:(?:index\.)?docker\.io\/)?(?:library\/)?/, '');
  const parts = repository.split('/');
  const baseName = parts.pop() ?? '';
  const host = /[.:]|^localhost$/.test(parts[0] ?? '') ? parts.shift() : undefined;
  const folder = parts.map((part) => `${part}/`).join('');
  return { name, tag, digest, registry: host?.toLowerCase() ?? 'docker.io', repository, folder, baseName };
}

/** Returns an image's host and path, without Docker Hub's optional prefixes. */
export const getRepository = (image: string | undefined): string => parseImage(image).repository;

/** Returns an image's host, which defaults to `docker.io`. */
export const getRegistry = (image: string | undefined): string => parseImage(image).registry;
