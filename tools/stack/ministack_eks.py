"""Let a Kubernetes API server on this machine be an EKS cluster of MiniStack. Imported by ministack_strict.py.

1. DescribeCluster returns the cluster's tags `endpoint` and `certificateAuthority`, if it has them. No container starts.
2. The resource type AWS::EKS::AccessEntry deploys.
3. The token webhook authenticates as EKS does. Unpatched, it makes everyone an administrator while AUTH is off.
"""

from ministack.services import eks
from ministack.services.cloudformation.provisioners import _RESOURCE_HANDLERS as resource_handlers

# 1. existing API servers --------------------------------------------------------------------------
create_cluster = eks._create_cluster


def create_cluster_for_server(body, creator_arn=None):
    response = create_cluster(body, creator_arn)
    tags = body.get("tags", {})
    if response[0] == 200 and "endpoint" in tags:
        authority = {"data": tags["certificateAuthority"]}
        eks._clusters[body["name"]].update(endpoint=tags["endpoint"], certificateAuthority=authority)
    return response


eks._create_cluster = create_cluster_for_server
eks._get_docker = lambda: None


# 2. access entries --------------------------------------------------------------------------------
def create_access_entry(_logical_id, props, _stack):
    cluster, principal = props["ClusterName"], props["PrincipalArn"]
    request = {"principalArn": principal, "kubernetesGroups": props["KubernetesGroups"], "type": props["Type"]}
    status, _headers, body = eks._create_access_entry(cluster, request)
    if status != 200:
        raise ValueError(f"Cannot create the access entry of {principal}: {body!r}")
    return f"{principal}|{cluster}", {}


resource_handlers["AWS::EKS::AccessEntry"] = {
    "create": create_access_entry,
    "delete": lambda _physical_id, props: eks._delete_access_entry(props["ClusterName"], props["PrincipalArn"]),
}


# 3. token reviews ---------------------------------------------------------------------------------
def review_token(cluster, account, region, review, _webhook_secret):
    """MiniStack's verifier checks the token's age, and its signature against the STS session and the cluster's name."""
    session = eks._verify_eks_token(review["spec"]["token"], cluster)
    entry = session and eks._access_entry_for_principal(cluster, account, region, session.principal_arn)
    if not entry:
        return eks._token_review_response(review)
    return eks._token_review_response(
        review, authenticated=True, username=session.principal_arn, groups=entry["kubernetesGroups"]
    )


eks._authenticate_token_review = review_token
