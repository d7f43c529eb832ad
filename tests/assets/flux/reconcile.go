package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/cli-utils/pkg/kstatus/polling/clusterreader"
	"github.com/fluxcd/cli-utils/pkg/kstatus/polling/engine"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	fieldManager = "kustomize-controller"
	group        = "kustomize.toolkit.fluxcd.io"
	namespace    = "flux-system"
	pollInterval = 200 * time.Millisecond
)

// reconcile applies the objects on standard input, prunes those that the previous run applied and this one does not, and waits
// for health. It prints one line for each object, such as "Deployment/shop/web unchanged". The cluster is the one in KUBECONFIG.
func reconcile(ctx context.Context, arguments []string) error {
	flags := flag.NewFlagSet("reconcile", flag.ExitOnError)
	name := flags.String("name", "", "the name of the Kustomization")
	inventory := flags.String("inventory", "", "the file that keeps the applied objects between runs")
	timeout := flags.Duration("wait", 0, "how long to wait for health; 0 does not wait")
	if err := flags.Parse(arguments); err != nil {
		return err
	}

	manager, err := connect()
	if err != nil {
		return err
	}
	objects, err := utils.ReadObjects(os.Stdin)
	if err != nil {
		return err
	}
	if err := normalize.UnstructuredList(objects); err != nil {
		return err
	}
	manager.SetOwnerLabels(objects, *name, namespace)
	applied, err := manager.ApplyAllStaged(ctx, objects, applyOptions())
	if err != nil {
		return err
	}
	report(applied)
	if err := prune(ctx, manager, *name, *inventory, objects); err != nil || *timeout == 0 {
		return err
	}
	return manager.WaitForSet(applied.ToObjMetadataSet(), ssa.WaitOptions{Interval: pollInterval, Timeout: *timeout, FailFast: true})
}

func connect() (*ssa.ResourceManager, error) {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		return nil, err
	}
	config.QPS = -1
	kube, err := client.New(config, client.Options{})
	if err != nil {
		return nil, err
	}
	reader := engine.ClusterReaderFactoryFunc(clusterreader.NewDirectClusterReader)
	poller := polling.NewStatusPoller(kube, kube.RESTMapper(), polling.Options{ClusterReaderFactory: reader})
	return ssa.NewResourceManager(kube, poller, ssa.Owner{Field: fieldManager, Group: group}), nil
}

// applyOptions make Flux undo changes by hand: it takes over the fields of every manager whose name starts with "kubectl".
func applyOptions() ssa.ApplyOptions {
	options := ssa.DefaultApplyOptions()
	options.WaitInterval = pollInterval
	options.Cleanup.FieldManagers = []ssa.FieldManager{
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply},
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate},
		{Name: "before-first-apply", OperationType: metav1.ManagedFieldsOperationUpdate},
		{Name: fieldManager, OperationType: metav1.ManagedFieldsOperationUpdate},
	}
	return options
}

// prune deletes the objects of the inventory that are no longer wanted, and makes the wanted ones the new inventory.
func prune(ctx context.Context, manager *ssa.ResourceManager, name, inventory string, wanted []*unstructured.Unstructured) error {
	stored, err := os.ReadFile(inventory)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	previous, err := utils.ReadObjects(bytes.NewReader(stored))
	if err != nil {
		return err
	}
	stale := slices.DeleteFunc(previous, func(old *unstructured.Unstructured) bool {
		return slices.ContainsFunc(wanted, func(object *unstructured.Unstructured) bool {
			return utils.FmtUnstructured(object) == utils.FmtUnstructured(old)
		})
	})
	deleted, err := manager.DeleteAll(ctx, stale, ssa.DeleteOptions{
		PropagationPolicy: metav1.DeletePropagationBackground,
		Inclusions:        manager.GetOwnerLabels(name, namespace),
		Exclusions:        map[string]string{group + "/prune": "disabled"},
	})
	if err != nil {
		return err
	}
	report(deleted)
	text, err := utils.ObjectsToYAML(wanted)
	if err != nil {
		return err
	}
	return os.WriteFile(inventory, []byte(text), 0o600)
}

func report(changes *ssa.ChangeSet) {
	for _, entry := range changes.Entries {
		fmt.Println(entry.String())
	}
}
