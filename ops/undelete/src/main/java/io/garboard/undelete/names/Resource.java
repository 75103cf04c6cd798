package io.garboard.undelete.names;

import com.google.common.base.Splitter;
import io.garboard.core.service.KubernetesKey;
import io.garboard.kubernetes.KubernetesObject;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A type of Kubernetes object.
 *
 * @param group empty for the core group
 * @param directory where its keys are, relative to the etcd prefix
 * @param aliases lower-case names besides the plural and the kind
 */
public record Resource(
        String plural, String group, String kind, boolean namespaced, String directory, List<String> aliases) {
    public static final String DEFINITIONS = "customresourcedefinitions.apiextensions.k8s.io";

    private static final Set<String> WORKLOADS = Set.of(
            "cronjobs",
            "daemonsets",
            "deployments",
            "jobs",
            "pods",
            "replicasets",
            "replicationcontrollers",
            "statefulsets");

    private static final Set<String> CHURN = Set.of(
            "events",
            "pods",
            "endpoints",
            "endpointslices",
            "leases",
            "masterleases",
            "jobs",
            "replicasets",
            "controllerrevisions",
            "ipaddresses",
            "certificatesigningrequests",
            "volumeattachments");

    /** The key paths of the resources that are not stored under their plural name. */
    private static final Map<String, String> DIRECTORIES = Map.of(
            "apiservices", "apiregistration.k8s.io/apiservices",
            "customresourcedefinitions", "apiextensions.k8s.io/customresourcedefinitions",
            "endpoints", "services/endpoints",
            "ingresses", "ingress",
            "nodes", "minions",
            "replicationcontrollers", "controllers",
            "services", "services/specs");

    /** The built-in resources of Kubernetes 1.34. Each line has a group, a scope, and kinds with short names. */
    static final List<Resource> BUILT_IN = """
            core namespaced ConfigMap,cm Endpoints,ep Event,ev LimitRange,limits PersistentVolumeClaim,pvc Pod,po PodTemplate
            core namespaced ReplicationController,rc ResourceQuota,quota Secret ServiceAccount,sa Service,svc
            core cluster Namespace,ns Node,no PersistentVolume,pv
            admissionregistration.k8s.io cluster MutatingWebhookConfiguration ValidatingWebhookConfiguration
            admissionregistration.k8s.io cluster ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding
            apiextensions.k8s.io cluster CustomResourceDefinition,crd,crds
            apiregistration.k8s.io cluster APIService
            apps namespaced ControllerRevision DaemonSet,ds Deployment,deploy ReplicaSet,rs StatefulSet,sts
            autoscaling namespaced HorizontalPodAutoscaler,hpa
            batch namespaced CronJob,cj Job
            certificates.k8s.io cluster CertificateSigningRequest,csr
            coordination.k8s.io namespaced Lease
            discovery.k8s.io namespaced EndpointSlice
            events.k8s.io namespaced Event,ev
            flowcontrol.apiserver.k8s.io cluster FlowSchema PriorityLevelConfiguration
            networking.k8s.io namespaced Ingress,ing NetworkPolicy,netpol
            networking.k8s.io cluster IngressClass IPAddress,ip ServiceCIDR
            node.k8s.io cluster RuntimeClass
            policy namespaced PodDisruptionBudget,pdb
            rbac.authorization.k8s.io namespaced Role RoleBinding
            rbac.authorization.k8s.io cluster ClusterRole ClusterRoleBinding
            resource.k8s.io namespaced ResourceClaim ResourceClaimTemplate
            resource.k8s.io cluster DeviceClass ResourceSlice
            scheduling.k8s.io cluster PriorityClass,pc
            storage.k8s.io namespaced CSIStorageCapacity
            storage.k8s.io cluster CSIDriver CSINode StorageClass,sc VolumeAttachment VolumeAttributesClass,vac
            """.lines()
            .map(Splitter.on(' ')::splitToList)
            .flatMap(words -> words.stream().skip(2).map(names -> builtIn(words.get(0), words.get(1), names)))
            .toList();

    /** Whether the name is that of a built-in resource, or has the form of a custom one's. */
    public static boolean isKnown(String name) {
        return isCustom(name) || BUILT_IN.stream().anyMatch(known -> known.hasName(name));
    }

    private static Resource builtIn(String group, String scope, String kindAndAliases) {
        List<String> names = Splitter.on(',').splitToList(kindAndAliases);
        String plural = pluralOf(names.get(0));
        return new Resource(
                plural,
                group.equals("core") ? "" : group,
                names.get(0),
                scope.equals("namespaced"),
                DIRECTORIES.getOrDefault(plural, plural),
                names.subList(1, names.size()));
    }

    /** Returns the plural of a built-in kind, and a plural as it is. */
    static String pluralOf(String kind) {
        return kind.toLowerCase(Locale.ROOT)
                .replaceFirst("y$", "ie")
                .replaceFirst("ss$", "sse")
                .replaceFirst("s?$", "s");
    }

    /** Whether the resource of a {@link KubernetesKey} needs a CustomResourceDefinition. */
    public static boolean isCustom(String resource) {
        return resource.contains(".") && BUILT_IN.stream().noneMatch(known -> known.hasName(resource));
    }

    /** Whether this is a built-in workload, or a custom resource, whose controller may create other objects. */
    public static boolean isWorkload(String resource) {
        return WORKLOADS.contains(resource) || isCustom(resource);
    }

    /** Whether controllers delete objects of this resource routinely. */
    public static boolean isChurn(String resource) {
        return CHURN.contains(resource);
    }

    static Resource definedBy(KubernetesObject definition) {
        KubernetesObject names = definition.object("spec", "names");
        String group = definition.text("spec", "group");
        return new Resource(
                names.text("plural"),
                group,
                names.text("kind"),
                definition.text("spec", "scope").equals("Namespaced"),
                group + "/" + names.text("plural"),
                Stream.concat(Stream.of(names.text("singular")), names.texts("shortNames").stream())
                        .toList());
    }

    /** Whether kubectl accepts this lower-case name for the resource, such as {@code deployment.v1.apps}. */
    boolean hasName(String name) {
        int dot = name.indexOf('.');
        String first = dot < 0 ? name : name.substring(0, dot);
        String rest = name.substring(dot + 1);
        return (first.equals(plural) || first.equalsIgnoreCase(kind) || aliases.contains(first))
                && (dot < 0
                        || rest.equals(group)
                        || rest.replaceFirst("^v\\d\\w*\\.", "").equals(group));
    }
}
