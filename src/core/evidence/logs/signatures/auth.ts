import { defineRemoteSignatures, type ErrorSignature } from '../signal.ts';

/** Matches an HTTP status near a word that announces one. Part of a time, a name or an amount is no status. */
const matchStatus = (status: string): RegExp =>
  new RegExp(
    String.raw`\b(?:status|code|http|error|response)\b.{0,20}(?<!\d[.,:]|\w-)\b${RegExp.escape(status)}\b(?![.,]\d| (?:m?s|(?:milli)?seconds|bytes|[kmg]i?b)\b)`,
    'i',
  );

/** TLS, authentication, authorization and licensing errors. */
export const authSignatures: readonly ErrorSignature[] = [
  ...defineRemoteSignatures(
    'certificate-refused',
    /x509: (?<name>certificate has expired|certificate signed by unknown|certificate is (?:not )?valid for|cannot validate|certificate relies on)/i,
    /certificate verify failed(?:: (?<name>[a-z][a-z -]{3,60}))?|CERTIFICATE_VERIFY_FAILED/i,
    /\b(?<name>CERT_HAS_EXPIRED|CERT_NOT_YET_VALID|DEPTH_ZERO_SELF_SIGNED_CERT|SELF_SIGNED_CERT_IN_CHAIN|UNABLE_TO_VERIFY_LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER_CERT(?:_LOCALLY)?|ERR_TLS_CERT_ALTNAME_INVALID)\b/,
    /PKIX path (?:building|validation) failed|unable to find valid certification path|No subject alternative (?:DNS )?names? (?:matching|present)|CertificateExpiredException/i,
    /(?:ssl|tls|peer|server|remote|client|host|the)\b.{0,30}\bcertificate (?:is |was |has )?(?<name>expired|invalid|not trusted|untrusted|not yet valid|revoked|rejected|unknown)/i,
    /certificate has expired|self[- ]signed certificate|unable to get (?:local )?issuer certificate|unknown ca\b|bad certificate|invalid peer certificate|RemoteCertificate(?:NameMismatch|ChainErrors)|hostname mismatch/i,
    /no alternative certificate subject name matches|certificate(?:'s)? .{0,60}(?:does not match|doesn't match|not match)/i,
  ),
  ...defineRemoteSignatures(
    'protocol-mismatch',
    /first record does not look like a TLS handshake|server gave HTTP response to HTTPS client|HTTP request was sent to (?:an? )?HTTPS|wrong[ _]version[ _]number/i,
    /Unrecognized SSL message|not an SSL\/TLS record|packet length too long|http2: frame too large|malformed HTTP (?:response|version|status)/i,
    /(?:server|host) does(?: not|n't) support (?:SSL|TLS)|SSL is not enabled on the server|The server does not support SSL/i,
    /(?:unsupported|unknown) (?:ssl |tls )?protocol(?: version)?\b|protocol[ _]version[ _]?(?:alert|mismatch)|received HTTP\/0\.9|invalid (?:http|request) (?:method|line)\b/i,
  ),
  ...defineRemoteSignatures(
    'access-denied',
    /User "?(?<user>[\w:.@/-]{1,200})"? cannot (?<name>[a-z*]{2,20} resource "?[\w./-]{1,100}"?)/i,
    /Access denied for user ["'](?<user>[^"']{1,80})["'](?:@["'][^"']{0,80}["'])? to database ["'](?<name>[^"']{1,80})["']/i,
    /\b\w{3,20} command denied to user ["'](?<user>[^"']{1,80})["'](?:@["'][^"']{0,80}["'])?(?: for table ["'`](?<name>[^"'`]{1,80}))?/i,
    /permission denied (?:for|to) (?<name>(?:table|relation|schema|database|sequence|function|view|language|create|set) ?["\w.-]{0,80})/i,
    /must be (?:owner|superuser|member) of\b|not authorized on (?<name>[\w.-]{1,80}) to execute/i,
    /(?<user>arn:aws:[\w:/+=,.@-]{5,200}) is not authorized to perform:? (?<name>[\w:*]{3,80})/i,
    /\bAccessDenied(?:Exception)?\b(?!:? \/)|\bNOPERM\b|not authorized to (?:access|perform|publish|read|write)(?: to\b)?(?: topics?| groups?)?:? ?\[?(?<name>[\w.:/-]{0,80})/i,
    /ACCESS_REFUSED - access to (?<name>[\w ]{3,20} '[^']{1,80}')/i,
    /\bPermission '(?<name>[\w.]{3,100})' denied on resource/,
    /RBAC: access denied|code = PermissionDenied/,
    // Vault server and client messages.
    /\binvalid role name \\?"(?<name>[\w.-]{1,100})/,
    /^\s{0,8}\* permission denied$|\bpermission denied, on (?:get|post|put|list|delete) \w/i,
    matchStatus('403'),
    /\b403 (?:Forbidden|Client Error)|code = PermissionDenied|PERMISSION_DENIED:|\b(?:Topic|Group|Cluster)AuthorizationException/i,
  ),
  ...defineRemoteSignatures(
    'authentication-failed',
    /(?:password|peer|ident|md5|scram\S{0,12}|gss\S{0,4}|ldap|cert\w{0,10}) authentication failed for user ["'](?<user>[^"']{1,80})/i,
    /\brole "(?<user>[^"]{1,80})" (?:does not exist|is not permitted to log ?in)/i,
    /pg_hba\.conf (?:entry|rejects connection) for .{0,60}\buser "(?<user>[^"]{1,80})"/i,
    /Access denied for user ["'](?<user>[^"']{0,80})["']/i,
    /Login failed for user ["'](?<user>[^"']{1,80})|ORA-01017|ORA-28000|account (?:is )?locked/i,
    /\bNOAUTH\b|\bWRONGPASS\b|ERR (?:invalid password|Client sent AUTH|AUTH <password> called)|WRONGPASS/,
    /Login was refused|login refused:? user '(?<user>[^']{1,80})'|SaslAuthentication(?:Exception|Error)|SASL authentication (?:failed|error)/i,
    // AADSTS codes are Microsoft Entra ID sign-in errors.
    /\bAADSTS\d{5,7}\b|Credential failed to retrieve a token|your password has expired|\bERROR 1862\b/i,
    /unable to authenticate user \[(?<user>[^\]]{1,80})|missing authentication credentials|security_exception/i,
    /\b(?:InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken(?:Exception)?|UnrecognizedClientException|InvalidClientTokenId|AuthFailure)\b/,
    /unable to (?:locate|load|find) (?:aws )?credentials|NoCredentialProviders|no (?:valid )?credential(?:s| providers?| sources?)\b.{0,40}(?:found|chain|available)|could not (?:load|find) (?:the )?(?:default |application )?credentials/i,
    /LDAP.{0,60}(?:error code 49|Invalid credentials)|\b535[ -]5\.7\.\d|Username and Password not accepted/i,
    /(?:invalid|wrong|bad|incorrect|incorrect) (?:user ?name or password|credentials?|password|api[ _-]?key|access[ _-]?key|(?:access|auth|bearer|api) token)/i,
    /requires authentication\b|Authorization Violation|authentication (?:required|rejected)/i,
    /\binvalid_(?:client|grant|token)\b|\b(?:bearer |access |auth |refresh )?token (?:has |is |was )?(?:expired|revoked|rejected)/i,
    // Kubernetes clients log this for an unknown or expired token.
    /\b(?:failed to|unable to|cannot|error)\b.{1,300}: Unauthorized"?$|You must be logged in to the server/,
    matchStatus('401'),
    /\b401 (?:Unauthorized|Client Error)|code = Unauthenticated|UNAUTHENTICATED:/i,
  ),
  {
    kind: 'authentication-failed',
    regex:
      /authentication (?:failure|error)|(?:failed to|unable to|could not) authenticate|exception authenticating|auth(?:entication)? failed/i,
    hasRemoteAddress: true,
    namesStep: true,
  },
  ...defineRemoteSignatures(
    'license-invalid',
    /licen[cs]e (?:key )?(?:has |is |was )?(?:expired|invalid|not valid|missing|exceeded|required|not found)|(?:invalid|expired|no valid) licen[cs]e\b/i,
    /insufficient_quota|exceeded your (?:current |monthly |daily )?quota|quota (?:has been |was |is )?exceeded|quotaExceeded|subscription (?:has |is )?(?:expired|inactive|suspended|cancell?ed)/i,
    /\b402 Payment Required|payment required|billing (?:account )?(?:is )?(?:disabled|not enabled|hard limit)/i,
  ),
];
