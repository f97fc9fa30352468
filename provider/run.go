package provider

// providerRun is what the resources of one provider instance share. Terraform starts an instance for each plan and each
// apply, and presents one resource at a time, so anything that concerns two resources is collected here.
type providerRun struct {
	cluster   *cluster
	transfers *plannedTransfers
	conflicts *plannedObjects
	drains    *leavingServers
	ignored   ignoredChanges
}

// newProviderRun returns the data that the provider configures its resources with.
func newProviderRun(c *cluster) *providerRun {
	transfers := newPlannedTransfers(c)
	return &providerRun{cluster: c, transfers: transfers, conflicts: newPlannedObjects(transfers), drains: newLeavingServers(c, transfers)}
}
