import { CustomResource, Duration, FileSystem, RemovalPolicy, Stack, Validations } from 'aws-cdk-lib';
import {
  type BehaviorOptions,
  CachePolicy,
  FunctionCode as EdgeCode,
  Function as EdgeFunction,
  FunctionEventType,
  FunctionRuntime,
  HeadersFrameOption,
  HeadersReferrerPolicy,
  ResponseHeadersPolicy,
  S3OriginAccessControl,
  ViewerProtocolPolicy,
} from 'aws-cdk-lib/aws-cloudfront';
import { S3BucketOrigin } from 'aws-cdk-lib/aws-cloudfront-origins';
import { PolicyDocument, PolicyStatement, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Architecture, Code, Function as Lambda } from 'aws-cdk-lib/aws-lambda';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { BlockPublicAccess, Bucket, BucketEncryption, type IBucket, ObjectOwnership } from 'aws-cdk-lib/aws-s3';
import { Construct } from 'constructs';
import { apiDocsPathPattern, buildConsoleHeaders, consolePathPatterns } from '../../src/shared/deployment/console.ts';
import { formatNagArn } from '../iam/policy-statements.ts';
import { functionRuntime } from '../lambda/functions.ts';

/**
 * Hosts the web console: a private bucket, a custom resource that uploads the files on each deployment, and a
 * CloudFront behavior with the same security headers as local mode.
 */
export class ConsoleSite extends Construct {
  readonly behavior: BehaviorOptions;
  readonly bucketName: string;

  constructor(scope: Construct, id: string, props: { code: string; connectOrigins: readonly string[] }) {
    super(scope, id);
    const bucket = this.createBucket();
    this.bucketName = bucket.bucketName;
    const files = this.createUploader(bucket, props.code);
    files.node.addDependency(bucket);
    const originAccessControl = new S3OriginAccessControl(this, 'Access', { originAccessControlName: this.globalName });
    this.behavior = {
      origin: S3BucketOrigin.withOriginAccessControl(bucket as IBucket, { originAccessControl }),
      // Each object's Cache-Control takes precedence: hashed assets are immutable, and HTML is revalidated.
      cachePolicy: CachePolicy.CACHING_OPTIMIZED,
      viewerProtocolPolicy: ViewerProtocolPolicy.REDIRECT_TO_HTTPS,
      responseHeadersPolicy: this.createHeadersPolicy(props.connectOrigins),
      functionAssociations: [{ eventType: FunctionEventType.VIEWER_REQUEST, function: this.createRewriteFunction() }],
    };
  }

  /** CloudFront names are shared by all Regions, and the generated ones do not include the Region. */
  private get globalName(): string {
    const { stackName, region } = Stack.of(this);
    return `${stackName}-${region}-console`;
  }

  private createBucket(): Bucket {
    const bucket = new Bucket(this, 'Bucket', {
      blockPublicAccess: BlockPublicAccess.BLOCK_ALL,
      objectOwnership: ObjectOwnership.BUCKET_OWNER_ENFORCED,
      enforceSSL: true,
      minimumTLSVersion: 1.2,
      // The bucket contains only public code, so it needs no customer managed key.
      encryption: BucketEncryption.S3_MANAGED,
      removalPolicy: RemovalPolicy.DESTROY,
      lifecycleRules: [{ abortIncompleteMultipartUploadAfter: Duration.days(1) }],
    });
    Validations.of(bucket).acknowledge({
      id: 'AwsSolutions-S1',
      reason: 'The bucket contains only the public console files, and only CloudFront can read it.',
    });
    return bucket;
  }

  private createUploader(bucket: Bucket, folder: string): CustomResource {
    const functionName = `${Stack.of(this).stackName}-console-uploader`;
    const logGroup = new LogGroup(this, 'Logs', {
      logGroupName: `/aws/lambda/${functionName}`,
      retention: RetentionDays.ONE_MONTH,
      removalPolicy: RemovalPolicy.DESTROY,
    });
    const objectsArn = bucket.arnForObjects('*');
    const role = new Role(this, 'Role', {
      assumedBy: new ServicePrincipal('lambda.amazonaws.com'),
      inlinePolicies: {
        permissions: new PolicyDocument({
          statements: [
            new PolicyStatement({ actions: ['s3:PutObject', 's3:DeleteObject'], resources: [objectsArn] }),
            new PolicyStatement({ actions: ['s3:ListBucket'], resources: [bucket.bucketArn] }),
            new PolicyStatement({
              actions: ['logs:CreateLogStream', 'logs:PutLogEvents'],
              resources: [logGroup.logGroupArn],
            }),
          ],
        }),
      },
    });
    Validations.of(role).acknowledge({
      id: `AwsSolutions-IAM5[Resource::${formatNagArn(Stack.of(this).resolve(objectsArn))}]`,
      reason:
        'File names contain content hashes, so the uploader needs access to all objects in this dedicated bucket.',
    });
    const lambda = new Lambda(this, 'Function', {
      functionName,
      description: 'Mendgate: console-uploader',
      runtime: functionRuntime,
      architecture: Architecture.ARM_64,
      code: Code.fromAsset(folder),
      handler: 'console-uploader.handler',
      memorySize: 512,
      timeout: Duration.minutes(2),
      role,
      logGroup,
    });
    return new CustomResource(this, 'Files', {
      resourceType: 'Custom::ConsoleFiles',
      serviceToken: lambda.functionArn,
      serviceTimeout: Duration.minutes(5),
      // A changed hash makes CloudFormation rerun the upload.
      properties: { Bucket: bucket.bucketName, Hash: FileSystem.fingerprint(folder) },
    });
  }

  private createHeadersPolicy(connectOrigins: readonly string[]): ResponseHeadersPolicy {
    const {
      'content-security-policy': contentSecurityPolicy = '',
      'x-frame-options': _frames,
      'x-content-type-options': _sniffing,
      'referrer-policy': _referrer,
      ...customHeaders
    } = buildConsoleHeaders(connectOrigins);
    return new ResponseHeadersPolicy(this, 'Headers', {
      responseHeadersPolicyName: this.globalName,
      comment: 'Security headers for the Mendgate console',
      securityHeadersBehavior: {
        contentSecurityPolicy: { contentSecurityPolicy, override: true },
        frameOptions: { frameOption: HeadersFrameOption.DENY, override: true },
        contentTypeOptions: { override: true },
        referrerPolicy: { referrerPolicy: HeadersReferrerPolicy.NO_REFERRER, override: true },
        strictTransportSecurity: { accessControlMaxAge: Duration.days(365), includeSubdomains: false, override: true },
      },
      customHeadersBehavior: {
        customHeaders: Object.entries(customHeaders).map(([header, value]) => ({ header, value, override: true })),
      },
    });
  }

  /** Serves `index.html` for client-side routes and returns 404 for unknown paths. */
  private createRewriteFunction(): EdgeFunction {
    return new EdgeFunction(this, 'Pages', {
      runtime: FunctionRuntime.JS_2_0,
      comment: 'Rewrites console routes to index.html',
      code: EdgeCode.fromInline(rewriteFunctionCode),
    });
  }
}

/** Source of the CloudFront function. It cannot import modules, so the path patterns are inlined. */
export const rewriteFunctionCode = `
var pages = ${JSON.stringify(consolePathPatterns)}.map(function (page) { return new RegExp(page); });
var files = /^\\/(assets\\/[\\w.-]+|index\\.html|first-paint\\.js|icon\\.svg)$/;
function handler(event) {
  var request = event.request;
  var uri = request.uri;
  if (uri.length <= 600 && pages.some(function (page) { return page.test(uri); })) {
    request.uri = '/index.html';
    return request;
  }
  if (${apiDocsPathPattern}.test(uri)) {
    request.uri = '/docs.html';
    return request;
  }
  if (files.test(uri)) return request;
  return { statusCode: 404, statusDescription: 'Not Found', headers: { 'cache-control': { value: 'no-store' } } };
}
`.trim();
