package io.garboard.kubernetes;

import static java.util.Map.entry;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.kubernetes.client.proto.Meta;
import io.kubernetes.client.proto.Runtime;
import io.kubernetes.client.proto.V1;
import io.kubernetes.client.proto.V1Admissionregistration;
import io.kubernetes.client.proto.V1Apps;
import io.kubernetes.client.proto.V1Autoscaling;
import io.kubernetes.client.proto.V1Batch;
import io.kubernetes.client.proto.V1Certificates;
import io.kubernetes.client.proto.V1Coordination;
import io.kubernetes.client.proto.V1Discovery;
import io.kubernetes.client.proto.V1Events;
import io.kubernetes.client.proto.V1Flowcontrol;
import io.kubernetes.client.proto.V1Networking;
import io.kubernetes.client.proto.V1Node;
import io.kubernetes.client.proto.V1Policy;
import io.kubernetes.client.proto.V1Rbac;
import io.kubernetes.client.proto.V1Resource;
import io.kubernetes.client.proto.V1Scheduling;
import io.kubernetes.client.proto.V1Storage;
import io.kubernetes.client.proto.V1alpha1Apiserverinternal;
import io.kubernetes.client.proto.V1beta1Admissionregistration;
import io.kubernetes.client.proto.V1beta1Storage;
import io.kubernetes.client.proto.V1beta1Storagemigration;
import io.kubernetes.client.proto.V2Autoscaling;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Looks up the protobuf descriptors of the kinds that kube-apiserver stores. They come from the Kubernetes client
 * library.
 */
final class StoredKinds {
    /** The {@code runtime.Unknown} message, which wraps every object that is stored as protobuf. */
    static final Descriptor ENVELOPE = Runtime.getDescriptor().findMessageTypeByName("Unknown");

    /** A descriptor that decodes only the metadata, which is field 1 in every kind. */
    static final Descriptor METADATA = Meta.getDescriptor().findMessageTypeByName("PartialObjectMetadata");

    // Descriptors are loaded lazily, since a cluster needs only a few of these files.
    private static final Map<String, Supplier<FileDescriptor>> FILES = Map.ofEntries(
            entry("v1", V1::getDescriptor),
            entry("admissionregistration.k8s.io/v1", V1Admissionregistration::getDescriptor),
            entry("admissionregistration.k8s.io/v1beta1", V1beta1Admissionregistration::getDescriptor),
            entry("apps/v1", V1Apps::getDescriptor),
            entry("autoscaling/v1", V1Autoscaling::getDescriptor),
            entry("autoscaling/v2", V2Autoscaling::getDescriptor),
            entry("batch/v1", V1Batch::getDescriptor),
            entry("certificates.k8s.io/v1", V1Certificates::getDescriptor),
            entry("coordination.k8s.io/v1", V1Coordination::getDescriptor),
            entry("discovery.k8s.io/v1", V1Discovery::getDescriptor),
            entry("events.k8s.io/v1", V1Events::getDescriptor),
            entry("flowcontrol.apiserver.k8s.io/v1", V1Flowcontrol::getDescriptor),
            entry("internal.apiserver.k8s.io/v1alpha1", V1alpha1Apiserverinternal::getDescriptor),
            entry("networking.k8s.io/v1", V1Networking::getDescriptor),
            entry("node.k8s.io/v1", V1Node::getDescriptor),
            entry("policy/v1", V1Policy::getDescriptor),
            entry("rbac.authorization.k8s.io/v1", V1Rbac::getDescriptor),
            entry("resource.k8s.io/v1", V1Resource::getDescriptor),
            // v1beta2 was promoted to v1 unchanged, and Kubernetes 1.34 still stores objects as v1beta2.
            entry("resource.k8s.io/v1beta2", V1Resource::getDescriptor),
            entry("scheduling.k8s.io/v1", V1Scheduling::getDescriptor),
            entry("storage.k8s.io/v1", V1Storage::getDescriptor),
            entry("storage.k8s.io/v1beta1", V1beta1Storage::getDescriptor),
            entry("storagemigration.k8s.io/v1beta1", V1beta1Storagemigration::getDescriptor));

    private StoredKinds() {}

    static Optional<Descriptor> find(String apiVersion, String kind) {
        return Optional.ofNullable(FILES.get(apiVersion)).map(file -> file.get().findMessageTypeByName(kind));
    }
}
