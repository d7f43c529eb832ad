package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/kustomize"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/kustomize/api/resmap"
)

type object = *unstructured.Unstructured

// answer has the objects that Flux would apply, or the step that fails.
type answer struct {
	Objects []object `json:"objects,omitempty"`
	Step    string   `json:"step,omitempty"`
	Error   string   `json:"error,omitempty"`
}

func failed(step string, err error) answer {
	return answer{Step: step, Error: err.Error()}
}

// printBuild prints the answer for the first Flux Kustomization in file, as JSON. The file may also have its GitRepository, and
// the ConfigMaps and Secrets of `substituteFrom`. This needs `git`, and `sops` with a key if the Kustomization decrypts.
func printBuild(repository, file string) {
	top := must(filepath.EvalSymlinks(must(os.MkdirTemp("", "artifact"))))
	defer os.RemoveAll(top)

	settings := cluster{objects: must(utils.ReadObjects(bytes.NewReader(must(os.ReadFile(file)))))}
	pack(repository, top, specText(settings.first("GitRepository"), "ignore"))
	fmt.Println(strings.ReplaceAll(string(must(json.Marshal(build(top, settings)))), top, ""))
}

// build follows kustomize-controller, from the unpacked artifact in top to the dry run. Remote bases are off.
func build(top string, settings cluster) answer {
	if err := dryRun(settings.objects); err != nil {
		return failed("settings", err)
	}
	flux := settings.first("Kustomization")
	folder := filepath.Join(top, specText(flux, "path"))
	decrypts := specText(flux, "decryption", "provider") != ""

	if _, err := kustomize.NewGenerator(top, *flux).WriteFile(folder); err != nil {
		return failed("generate", err)
	}
	if decrypts {
		if err := decryptFiles(folder, map[string]bool{}); err != nil {
			return failed("decrypt", err)
		}
	}
	built, err := kustomize.SecureBuild(top, folder, false)
	if err != nil {
		return failed("build", err)
	}
	for _, it := range built.Resources() {
		if it.GetName() == "" || it.GetKind() == "" || it.GetApiVersion() == "" {
			return failed("build", fmt.Errorf("%s lacks a name, a kind or an apiVersion", it.CurId()))
		}
	}

	if err := decryptObjects(built, decrypts); err != nil {
		return failed("decrypt", err)
	}
	if err := substitute(built, flux, settings); err != nil {
		return failed("substitute", err)
	}

	objects, err := utils.ReadObjects(bytes.NewReader(must(built.AsYaml())))
	if err != nil {
		return failed("apply", err)
	}
	ssa.NewResourceManager(nil, nil, ssa.Owner{Field: fieldManager, Group: group}).SetOwnerLabels(objects, flux.GetName(), namespace)
	if err := dryRun(objects); err != nil {
		return failed("apply", err)
	}
	return answer{Objects: objects}
}

// substitute fails for an undefined variable, as kustomize-controller does since 1.9.
func substitute(built resmap.ResMap, flux object, settings cluster) error {
	if _, has, _ := unstructured.NestedMap(flux.Object, "spec", "postBuild"); !has {
		return nil
	}
	always := kustomize.SubstituteWithAlways(specText(flux, "postBuild", "substituteStrategy") == "Always")
	for _, it := range built.Resources() {
		_, err := kustomize.SubstituteVariables(context.Background(), settings, *flux, it, kustomize.SubstituteWithStrict(true), always)
		if err != nil {
			return err
		}
	}
	return nil
}

// dryRun stands in for the API server: names and labels must be valid, and an object of a built-in kind must fit its Go type.
func dryRun(objects []object) error {
	for _, it := range objects {
		flaws := []error{metavalidation.ValidateLabels(it.GetLabels(), nil).ToAggregate()}
		if _, err := normalize.FromUnstructured(it); !runtime.IsNotRegisteredError(err) {
			flaws = append(flaws, err)
		}
		if it.GroupVersionKind().Group != "rbac.authorization.k8s.io" && validation.NameIsDNSSubdomain(it.GetName(), false) != nil {
			flaws = append(flaws, errors.New("the name is not valid"))
		}
		if err := errors.Join(flaws...); err != nil {
			return fmt.Errorf("%s: %w", utils.FmtUnstructured(it), err)
		}
	}
	return normalize.UnstructuredList(objects)
}

// cluster answers the reads of `substituteFrom`.
type cluster struct {
	client.Client
	objects []object
}

func (c cluster) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	for _, it := range c.objects {
		if fmt.Sprintf("%T", into) == "*v1."+it.GetKind() && client.ObjectKeyFromObject(it) == key {
			return runtime.DefaultUnstructuredConverter.FromUnstructured(it.Object, into)
		}
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

// first returns an empty object if there is none of that kind.
func (c cluster) first(kind string) object {
	if index := slices.IndexFunc(c.objects, func(it object) bool { return it.GetKind() == kind }); index >= 0 {
		return c.objects[index]
	}
	return &unstructured.Unstructured{}
}

func specText(it object, path ...string) string {
	text, _, _ := unstructured.NestedString(it.Object, append([]string{"spec"}, path...)...)
	return text
}
