# Coordinators that keep their decisions in etcd, and nothing on their own disks. docs/operations/kubernetes.md
# says what to make first (an image, certificates, a way to etcd) and which lines to change.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: assent
resources:
  - config.yaml
  - bootstrap.yaml
  - assentd.yaml
  - service.yaml
images:
  - name: assent
    newName: assent  # Where your image is.
    newTag: "0.1.0"
