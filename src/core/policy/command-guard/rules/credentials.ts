/** Names of files and directories that usually contain credentials. */
export const credentialPaths = `
  shadow shadow- shadow.* gshadow* opasswd master.passwd environ kcore .ssh id_rsa* id_dsa* id_ecdsa* id_ed25519*
  ssh_host_*_key *.key *key*.pem *.p12 *.pfx *.jks *.keystore *.keytab krb5cc* *.kdbx .gnupg .aws .azure .kube .docker
  kubeconfig* *.kubeconfig *admin.conf kubelet.conf kubelet-client* controller-manager.conf scheduler.conf k3s.yaml
  rke2.yaml encryption-config* .env .env.* *.env .envrc .netrc .pgpass .pg_service.conf .my.cnf .mylogin.cnf debian.cnf
  userlist.txt .npmrc .pypirc .s3cfg .boto rclone.conf .git-credentials .vault-token .erlang.cookie *htpasswd
  .*_history *.tfstate* *.tfvars .terraformrc wp-config.php database.yml secret.* *secrets.json *secrets.y*ml secrets.* *.secret *.secrets
  *credentials.* service-account*.json *-key.json wireguard system-connections sasl_passwd user-data* *keyring gitlab.rb`;

/** Other paths and URLs that provide credentials, including raw devices and cloud metadata services. */
export const credentialLocations = new RegExp(
  [
    String.raw`[/~](secrets?|credentials|private|[\w-]*token|[\w-]*passwords?(\.txt)?)([/?]|$)`,
    String.raw`\.config/(gcloud|gh)\b|gitlab-runner/config\.toml|/var/lib/etcd/|/proc/[^/]+/mem$|/actuator/(env|heapdump)`,
    '/dev/(k?mem|[sv]d[a-z]|xvd|nvme|mapper|tcp|udp)',
    'security-credentials|service-accounts|169\\.254\\.170\\.',
  ].join('|'),
);

/** Exceptions to the two lists above. */
export const publicPaths = '*.pub *.crt */known_hosts */authorized_keys */serviceaccount/namespace .key';

/** Directories with credentials somewhere below them. */
export const credentialDirectories = `
  / ~* /root* /home* /proc /proc/self /proc/1 /run /var /var/run /var/lib /var/lib/kubelet* /etc /etc/ssh /etc/ssl /etc/pki
  /etc/kubernetes /etc/kubernetes/pki* /etc/letsencrypt* /etc/rancher*`;

/** Globs are tested against these paths. */
export const typicalCredentialFiles = `
  etc/shadow etc/gshadow proc/1/environ proc/self/environ .ssh/id_rsa .ssh/id_ed25519 .aws/credentials .kube/config
  .docker/config.json ssh/ssh_host_rsa_key kubernetes/admin.conf pki/ca.key serviceaccount/token ~/.pgpass ~/.netrc
  root/.pgpass root/.my.cnf mysql/debian.cnf app/.env`;

/** Names of variables that usually contain credentials. */
export const secretName =
  /(pass|secret|token|credential|_key|apikey|_pwd|cli_auth|dsn|(database|db|redis|mongo\w*)_ur[il])(?!\w*_(name|arn)$)/i;
