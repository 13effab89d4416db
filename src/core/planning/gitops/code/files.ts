// Judges the files of a repository that is opened for reading by their names and headers.

/** A file's masked text, or why it is withheld, as the end of a sentence. */
export type FileContent = { text: string; withheld?: never } | { text?: never; withheld: string };

const secretPaths = [
  /(?:^|\/)(?:\.?secrets?|\.ssh|\.aws|\.gnupg|\.kube|\.docker)\//i,
  /(?:^|[/.])env(?:rc)?$|(?:^|\/)\.env[._-][^/]*$/i,
  /\.(?:pem|key|p8|p12|pfx|jks|keystore|keytab|kdbx|gpg|age|ppk|ovpn|tfvars|tfstate)(?:\.(?:json|bak|backup|old|orig))?$/i,
  /(?:^|\/)(?:id_(?:rsa|dsa|ecdsa|ed25519)[^/]*|\.?(?:npmrc|pypirc|netrc|pgpass|htpasswd|dockercfg|dockerconfigjson))$/i,
  /(?:^|\/)(?:\.my\.cnf|wp-config\.php|vault\.ya?ml|[^/]*kubeconfig[^/]*|service[_-]?account[^/]*\.json|(?:secret|credential)s?\.\w+)$/i,
];
const secretWord = /secret|credential|passw(?:or)?d/i;

const sourceCode =
  /\.(?:[cm]?[jt]sx?|py|rb|go|rs|java|kts?|scala|groovy|gradle|clj|c[cs]?|cpp|h|hpp|php|exs?|erl|swift|dart|lua|pl|sql|proto|graphql|vue|svelte|html|s?css|md)$|(?:^|\/)Jenkinsfile$/i;

const generatedPath =
  /(?:^|\/)(?:node_modules|vendor|dist|__snapshots__)\/|(?:[.-]lock(?:\.json|\.yaml|file)?|(?:^|\/)go\.sum|\.min\.(?:js|css)|\.map|\.pb\.go|_pb2\.py)$/;
const generatedMarker = /@generated\b|\bgenerated\b.{0,200}\bdo not edit\b/i;

/** Whether a file's name says that it is source code, and not data or configuration. */
export const isSourcePath = (path: string): boolean => sourceCode.test(path);

/** Whether a file's name says that it holds secrets. Source code that handles them, such as `password.go`, does not. */
export const isSecretPath = (path: string): boolean =>
  secretPaths.some((pattern) => pattern.test(path)) ||
  (!isSourcePath(path) && secretWord.test(path.slice(path.lastIndexOf('/') + 1)));

/** Whether a file's name says that a program writes it. */
export const isGeneratedPath = (path: string): boolean => generatedPath.test(path);

/** Whether the beginning of a file says that a program writes it. */
export const isGeneratedText = (text: string): boolean => generatedMarker.test(text.slice(0, 500));

export const holdsSecrets = { withheld: 'it may hold secrets' };
export const notText = { withheld: 'it is binary or too large' };
