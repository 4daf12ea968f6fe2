# The labels of a namespace override these defaults. Only owners may change namespaces.
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
- name: PodSecurity
  configuration:
    apiVersion: pod-security.admission.config.k8s.io/v1
    kind: PodSecurityConfiguration
    defaults:
      enforce: baseline
      warn: baseline # tells the author of a Deployment that its pods will be refused
    exemptions:
      namespaces: [kube-system]
