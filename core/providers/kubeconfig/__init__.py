"""The provider `kubeconfig`: a cluster that somebody else created, without machines."""
